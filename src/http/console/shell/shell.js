// The side bar, the keyboard shortcuts, and the screen that the URL names.
import { LogOut, Menu, Moon, Search, SearchX, Sun } from "lucide";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { isStale, session } from "../lib/api.js";
import { classes, html } from "../lib/html.js";
import { login, logOut } from "../lib/login.js";
import { go, link, usePlace } from "../lib/router.js";
import { useStore } from "../lib/store.js";
import { theme } from "../lib/theme.js";
import { zone } from "../lib/time.js";
import { Button, Icon } from "../ui/basics.js";
import { DialogButton, openDialog, Overlays } from "../ui/dialog.js";
import { Switch } from "../ui/form.js";
import { Empty, Failure, Notice } from "../ui/states.js";
import { Jump } from "./jump.js";
import { SCREENS } from "./screens.js";

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (document.querySelector("dialog")) return;
  const isTyping = /** @type {Element} */ (event.target).matches("input, textarea, select");
  const isSlash = event.key === "/" && !isTyping;
  if (!isSlash && !(event.key === "k" && (event.ctrlKey || event.metaKey))) return;
  event.preventDefault();
  const filter = /** @type {HTMLElement | null} */ (document.querySelector("[data-filter]"));
  if (isSlash && filter) filter.focus();
  else openDialog(html`<${Jump} />`);
}

/** The link of a screen has names and filters, so the next user starts on the first one. */
function leave() {
  logOut();
  go(link([]));
}

function Preferences() {
  const other = useStore(theme) === "dark" ? "light" : "dark";
  return html`<div class="row">
    <${Switch} label="Time zone" options=${{ local: "Local", utc: "UTC" }} value=${useStore(zone)} onChange=${(value) => zone.set(value)} />
    <${Button} kind="quiet" icon=${other === "dark" ? Moon : Sun} label="Use the ${other} theme" onClick=${() => theme.set(other)} />
  </div>`;
}

/** @param {{current: string}} props On a narrow screen it is one row, and a button opens the rest. */
function SideBar({ current }) {
  const { principal, node, version, login_required, cluster, isLost } = session.value ?? {};
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  useEffect(close, [link(usePlace().path)]);
  return html`<aside class=${classes("side", isOpen && "open")} onKeyDown=${({ key }) => key === "Escape" && close()}>
    <a class="brand" href=${link([])}><img src="icon.svg" width="24" height="24" alt="" />mq<span class="muted">${version}</span></a>
    ${cluster && html`<div class="cluster" title="Cluster ${cluster.id}">${cluster.name ?? cluster.id}</div>`}
    <${DialogButton} class="button jump" icon=${Search} label="Jump to" dialog=${html`<${Jump} />`}>
      <span>Jump to</span><kbd>Ctrl K</kbd>
    <//>
    <${Button} class="button narrow-only" icon=${Menu} aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>Menu<//>
    <nav aria-label="Screens" onClick=${close}>
      ${Object.entries(SCREENS).map(
        ([key, { title, icon, heading }]) => html`
          ${heading && html`<h2>${heading}</h2>`}
          <a href=${link([key])} aria-current=${key === current ? "page" : undefined}><${Icon} shape=${icon} />${title}</a>
        `,
      )}
    </nav>
    <footer>
      <div class="row">
        <div class="who">
          <b>${login_required ? principal : "No login needed"}</b>
          <span class=${isLost ? "toned bad" : "muted"}>${isLost ? `Node ${node} does not answer` : `Connected to node ${node}`}</span>
        </div>
        ${login.value.header && html`<${Button} kind="quiet" icon=${LogOut} label="Log out" onClick=${leave} />`}
      </div>
      <${Preferences} />
    </footer>
  </aside>`;
}

/** @param {{section: string, path: string[]}} props A screen that throws leaves the side bar working. */
function Screen({ section, path }) {
  const [error] = useErrorBoundary((error) => console.error(error));
  if (error) return html`<${Failure} problem=${error} />`;
  if (!Object.hasOwn(SCREENS, section)) return html`<${Empty} icon=${SearchX} title="The console has no such screen" />`;
  const { screen, item } = SCREENS[section];
  return html`<${path.length && item ? item : screen} path=${path} />`;
}

/** @param {{problem?: import("../lib/api.js").Problem}} props problem: why the broker did not answer just now */
export function Shell({ problem }) {
  const [section = "overview", ...path] = usePlace().path;
  const subject = link([section, ...path.slice(0, 1)]);
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  useLayoutEffect(() => {
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [subject]);
  return html`<div class="shell">
    <${Button} class="button skip" onClick=${() => main.current?.focus()}>Skip to the content<//>
    <${SideBar} current=${section} />
    <main ref=${main} tabindex="-1">
      ${problem && html`<${Notice} tone="bad">${problem.message} What you see may be out of date. ${problem.hint}<//>`}
      ${!problem && isStale() &&
        html`<${Notice} tone="bad">This broker reaches no controller quorum. The states of brokers, leaders and replicas are unknown.<//>`}
      <${Screen} key=${subject} section=${section} path=${path} />
    </main>
    <${Overlays} />
  </div>`;
}
