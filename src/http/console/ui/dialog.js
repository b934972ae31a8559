// Modal dialogs, and the one that every change goes through.
import { CircleCheck, X } from "lucide";
import { useEffect, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { call } from "../lib/api.js";
import { classes, html } from "../lib/html.js";
import { refresh, useQuery, useSettled } from "../lib/query.js";
import { place } from "../lib/router.js";
import { Store, useStore } from "../lib/store.js";
import { Button, Command, Icon } from "./basics.js";
import { Input } from "./form.js";
import { Loading, Notice, Refusal } from "./states.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {import("../lib/api.js").Fields} Fields */

// The dialog lives outside the screen, so a row that moves or goes does not take its dialog along.
const shown = new Store(/** @type {Content} */ (null));
const toast = new Store({ text: "" });

/** @param {Content} dialog */
export const openDialog = (dialog) => shown.set(dialog);
export const closeDialog = () => shown.set(null);
addEventListener("hashchange", closeDialog);

/** @param {{dialog: Content}} props A button that opens a dialog. */
export const DialogButton = ({ dialog, ...rest }) =>
  html`<${Button} aria-haspopup="dialog" onClick=${() => openDialog(dialog)} ...${rest} />`;

export function Overlays() {
  const message = useStore(toast);
  useEffect(() => {
    const timer = message.text ? setTimeout(() => toast.set({ text: "" }), 6000) : 0;
    return () => clearTimeout(timer);
  }, [message]);
  return html`${useStore(shown)}
    <div role="status">${message.text && html`<div class="toast"><${Icon} shape=${CircleCheck} />${message.text}</div>`}</div>`;
}

/**
 * The browser keeps the focus inside, and Escape closes it.
 * @param {{title: string, kind?: string, onClose?: () => void, children: Content}} props
 */
export function Dialog({ title, kind, onClose = closeDialog, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const id = useId();
  useLayoutEffect(() => {
    const opener = /** @type {HTMLElement | null} */ (document.activeElement);
    element.current?.showModal();
    /** @type {HTMLElement | null | undefined} */ (element.current?.querySelector("input, select, textarea, [data-cancel]"))?.focus();
    return () => queueMicrotask(() => opener?.focus());
  }, []);
  return html`<dialog ref=${element} class=${kind} aria-labelledby=${id} onClose=${onClose}>
    <header><h2 id=${id}>${title}</h2><${Button} kind="quiet" icon=${X} label="Close" onClick=${onClose} /></header>
    ${children}
  </dialog>`;
}

/**
 * @typedef {object} ActionProps
 * @property {string} title
 * @property {string} verb The label of the button.
 * @property {string} route
 * @property {Fields | null} fields Null while the form is incomplete.
 * @property {string} command
 * @property {string | ((result: Fields) => string)} done The message after a success.
 * @property {boolean} [destructive]
 * @property {boolean} [guarded] Shows the warnings of a dry run, which must succeed before the change.
 * @property {string | null} [mistake] Why the form cannot be sent.
 * @property {string} [retype] A name that the user must type first.
 * @property {(result: Fields) => Content} [preview] Shows the result of a dry run, which must succeed before the change.
 * @property {(result: Fields) => void} [onDone]
 * @property {Content} [children]
 */

/** @type {(route: string | null, fields: Fields | null) => import("../lib/query.js").Query} */
function useDryRun(route, fields) {
  const settled = useSettled(fields);
  const query = useQuery(settled ? route : null, { ...settled, dry_run: true }, { everyMs: 0 });
  return JSON.stringify(settled) === JSON.stringify(fields) ? query : {};
}

/** @param {ActionProps} props */
export function Action({ title, verb, route, fields, command, done, destructive, guarded, mistake, retype, preview, onDone, children }) {
  const [typed, setTyped] = useState("");
  const [attempt, setAttempt] = useState(/** @type {{isBusy?: boolean, problem?: Error}} */ ({}));
  const isTried = Boolean(preview || guarded);
  const dryRun = useDryRun(isTried && !mistake ? route : null, fields);
  const warnings = (guarded && dryRun.data?.warnings) || [];
  const isReady = fields && !mistake && !attempt.isBusy && (!retype || typed === retype) && (!isTried || dryRun.data);
  const problem = attempt.problem ?? dryRun.problem;

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (!isReady) return;
    const [dialog, screen] = [shown.value, place.value];
    setAttempt({ isBusy: true });
    try {
      const result = await call(route, fields);
      if (shown.value === dialog) closeDialog();
      toast.set({ text: typeof done === "string" ? done : done(result) });
      if (place.value === screen) onDone?.(result);
      refresh();
    } catch (error) {
      setAttempt({ problem: /** @type {Error} */ (error) });
    }
  }

  return html`<${Dialog} title=${title} kind=${classes(preview && "large")}>
    <form onSubmit=${submit} onInput=${() => attempt.problem && setAttempt({})}>
      <div class="fields">
        ${children}
        ${retype && html`<${Input} wide label="Type its name to confirm" placeholder=${retype} value=${typed} onChange=${setTyped} />`}
      </div>
      ${
        preview &&
        fields &&
        !dryRun.problem &&
        html`<section class="preview" aria-label="Preview">${dryRun.data ? preview(dryRun.data) : html`<${Loading} />`}</section>`
      }
      ${mistake && html`<${Notice}>${mistake}<//>`}
      ${warnings.map((text) => html`<${Notice}>${text[0].toUpperCase()}${text.slice(1)}.<//>`)}
      ${problem && html`<${Refusal} problem=${problem} />`}
      <${Command} text=${command} />
      <footer>
        ${dryRun.problem && html`<${Button} onClick=${refresh}>Check again<//>`}
        <${Button} data-cancel onClick=${closeDialog}>Cancel<//>
        <${Button} type="submit" kind=${destructive || warnings.length ? "danger" : "primary"} disabled=${!isReady}>${verb}<//>
      </footer>
    </form>
  <//>`;
}
