// The small parts of every screen.
import { Check, Copy, Terminal } from "lucide";
import { h } from "preact";
import { useEffect, useState } from "preact/hooks";
import { percent, UNKNOWN } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { link } from "../lib/router.js";
import { useStore } from "../lib/store.js";
import { isDate, isoText, offsetText, wallClock, zone } from "../lib/time.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {import("lucide").IconNode} IconShape */
/** @typedef {"good" | "warn" | "bad" | "info" | "plain"} Tone */

/** @param {{shape: IconShape}} props */
export const Icon = ({ shape }) =>
  html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true">${shape.map(([tag, attributes]) => h(tag, attributes))}</svg>`;

/**
 * @param {{icon?: IconShape, kind?: "primary" | "danger" | "risky" | "quiet", label?: string, children?: Content}} props
 *   kind: a risky button opens a dialog that deletes data; label: of an icon alone
 */
export const Button = ({ icon, kind, label, children, ...rest }) =>
  html`<button type="button" class=${classes("button", kind, !children && "square")} aria-label=${label} title=${label} ...${rest}>
    ${icon && html`<${Icon} shape=${icon} />`}${children}
  </button>`;

/** @param {{tone?: Tone, title?: string, children: Content}} props */
export const Badge = ({ tone = "plain", title, children }) => html`<span class="badge ${tone}" title=${title}>${children}</span>`;

/** @param {{tone: Tone, children: Content}} props */
export const Status = ({ tone, children }) => html`<span class="status ${tone}">${children}</span>`;

/** @param {{children: Content}} props */
export const Muted = ({ children }) => html`<span class="muted">${children}</span>`;

/** @param {string} name It may wrap after each dot. */
export const withBreaks = (name) => name.split(/(?<=\.)/).map((word) => html`${word}<wbr />`);

/** @param {{to: (string | number)[], children?: Content}} props A link to a topic, a group or another named thing. */
export const Name = ({ to, children = withBreaks(String(to.at(-1))) }) => html`<a class="name" href=${link(to)}>${children}</a>`;

/** @param {{id: number | null, tone?: string, title?: string}} props */
export const Broker = ({ id, tone, title = `Broker ${id}` }) =>
  id == null ? UNKNOWN : html`<a class=${classes("chip", tone)} href=${link(["brokers", id])} title=${title}>${id}</a>`;

/** @param {{share: number, tone?: Tone}} props */
export const Meter = ({ share, tone }) =>
  html`<span class=${classes("meter", tone)} role="img" aria-label=${percent(share)}>
    <i style=${{ width: `${Math.min(share, 1) * 100}%` }} />
  </span>`;

/** @param {{ms: number | null | undefined, exact?: boolean}} props exact: with milliseconds */
export function Time({ ms, exact = false }) {
  useStore(zone);
  if (ms == null || ms === -1) return html`<${Muted}>none<//>`;
  if (!isDate(ms)) return html`<span title="Milliseconds since 1970">${ms}</span>`;
  const iso = isoText(ms);
  return html`<time datetime=${iso} title="${iso}\n${ms}">
    ${wallClock(ms)
      .slice(0, exact ? 23 : 19)
      .replace("T", " ")}<${Muted}>${offsetText(ms)}<//>
  </time>`;
}

/** @param {{text: string, label?: string}} props */
export function CopyButton({ text, label = "Copy" }) {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return;
    const timer = setTimeout(() => setCopied(false), 1500);
    return () => clearTimeout(timer);
  }, [isCopied]);
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(true));
  // A page has no clipboard over plain HTTP, except on loopback.
  return navigator.clipboard && html`<${Button} kind="quiet" icon=${isCopied ? Check : Copy} label=${label} onClick=${copy} />`;
}

/** @param {{text: string}} props A command for a shell. */
export const Command = ({ text }) =>
  html`<div class="command"><${Icon} shape=${Terminal} /><code>${text}</code><${CopyButton} text=${text} label="Copy the command" /></div>`;
