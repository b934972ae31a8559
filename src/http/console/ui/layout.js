// The frame of a screen, and the boxes in it.
import { ChevronRight } from "lucide";
import { useLayoutEffect } from "preact/hooks";
import { session } from "../lib/api.js";
import { classes, html } from "../lib/html.js";
import { link } from "../lib/router.js";
import { Command, Icon } from "./basics.js";

/** @typedef {import("../lib/html.js").Content} Content */

/**
 * @param {{title: string, parents?: [string, string[]][], badges?: Content, actions?: Content, command?: string, children: Content}} props
 */
export function Page({ title, parents = [], badges, actions, command, children }) {
  useLayoutEffect(() => void (document.title = `${title} · ${session.value?.cluster?.name ?? "mq"}`), [title]);
  return html`
    <header class="page-head">
      <div class="titles">
        ${parents.map(([name, path]) => html`<a href=${link(path)}>${name}</a><${Icon} shape=${ChevronRight} />`)}
        <h1>${title}</h1>
        ${badges}
      </div>
      <div class="actions">${actions}</div>
    </header>
    ${children} ${command && html`<footer class="page-foot"><${Command} text=${command} /></footer>`}
  `;
}

/** @param {{title?: string, note?: Content, actions?: Content, children: Content}} props */
export const Card = ({ title, note, actions, children }) =>
  html`<section class="card" aria-label=${title}>
    ${
      (title || actions) &&
      html`<header>
      ${title && html`<h2>${title}</h2>`} ${note && html`<span class="muted">${note}</span>`}
      <div class="actions">${actions}</div>
    </header>`
    }
    ${children}
  </section>`;

/** @param {{children: Content}} props Cards side by side, if there is room. */
export const Columns = ({ children }) => html`<div class="columns">${children}</div>`;

/** @param {{children: Content}} props */
export const Stats = ({ children }) => html`<dl class="stats">${children}</dl>`;

/** @param {{label: string, note?: Content, tone?: import("./basics.js").Tone | false, children: Content}} props */
export const Stat = ({ label, note, tone, children }) =>
  html`<div class="stat">
    <dt>${label}</dt>
    <dd class=${classes("figure", tone)}>${children}</dd>
    ${note && html`<dd class="muted">${note}</dd>`}
  </div>`;

/** @param {{facts: Record<string, Content>}} props */
export const Facts = ({ facts }) =>
  html`<dl class="facts">${Object.entries(facts).map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`;

/** @param {HTMLElement | null} tab A narrow screen has no room for all tabs. */
const reveal = (tab) => void (tab && requestAnimationFrame(() => tab.parentElement?.scrollTo(tab.offsetLeft - innerWidth / 2, 0)));

/** @param {{base: (string | number)[], tabs: Record<string, {label: string}>, current: string}} props Each tab has the link base/KEY. */
export const Tabs = ({ base, tabs, current }) =>
  html`<nav class="tabs" aria-label="Views">
    ${Object.entries(tabs).map(
      ([key, { label }]) =>
        html`<a href=${link([...base, key])} ...${key === current && { "aria-current": "page", ref: reveal }}>${label}</a>`,
    )}
  </nav>`;

/** @param {{entries: Record<string, string>}} props The CSS class of each label's swatch. */
export const Legend = ({ entries }) =>
  html`<ul class="legend">${Object.entries(entries).map(([label, kind]) => html`<li><i class="swatch ${kind}" />${label}</li>`)}</ul>`;
