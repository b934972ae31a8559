// Modal dialogs, and the one that every change goes through.
import { CircleCheck, X } from "lucide";
import { useEffect, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { call } from "../lib/api.js";
import { count } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { refresh, useQuery, useSettled } from "../lib/query.js";
import { place } from "../lib/router.js";
import { Store, useStore } from "../lib/store.js";
import { Button, Command, Icon, Muted } from "./basics.js";
import { Input } from "./form.js";
import { Loading, Notice, Refusal, Warnings } from "./states.js";
import { Table } from "./table.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {import("../lib/api.js").Fields} Fields */

const PREVIEW_ROWS = 200;
const RESPONSE_WITHIN_MS = 90e3; // longer than the broker lets a call run

// The dialog lives outside the screen, so a row that moves or goes does not take its dialog along.
const shown = new Store(/** @type {Content} */ (null));
const toast = new Store({ text: "" });
/** Failures and warnings without a dialog. They stay until the user closes them. */
const outcomes = new Store(/** @type {{title: string, details: Content}[]} */ ([]));
let resets = 0;

/** @param {Content} dialog */
export const openDialog = (dialog) => shown.set(dialog);
export const closeDialog = () => shown.set(null);
addEventListener("hashchange", closeDialog);

/** Also drops the outcome of each change that still runs. */
export function resetOverlays() {
  resets++;
  closeDialog();
  toast.set({ text: "" });
  outcomes.set([]);
}

/** @type {(title: string, details: Content) => void} */
const keepOutcome = (title, details) => outcomes.set([...outcomes.value, { title, details }]);

/** @param {(typeof outcomes.value)[number]} outcome */
const showOutcome = (outcome) =>
  html`<div class="outcome">
    <div><strong>${outcome.title}</strong>${outcome.details}</div>
    <${Button} kind="quiet" icon=${X} label="Dismiss" onClick=${() => outcomes.set(outcomes.value.filter((other) => other !== outcome))} />
  </div>`;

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
    <div class="toasts" role="status">
      ${useStore(outcomes).map(showOutcome)}
      ${message.text && html`<div class="toast"><${Icon} shape=${CircleCheck} />${message.text}</div>`}
    </div>`;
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

/** @param {{columns: import("./table.js").Column[], rows: Fields[]}} props It says how many rows it holds back. */
export function PreviewTable({ columns, rows }) {
  const [limit, setLimit] = useState(PREVIEW_ROWS);
  const more = html`<div class="pager">
    <${Muted}>${count(limit)} of ${count(rows.length)} rows<//><${Button} onClick=${() => setLimit(Infinity)}>Show all<//>
  </div>`;
  return html`${rows.length > limit && more}<${Table} columns=${columns} rows=${rows.slice(0, limit)} />`;
}

/**
 * Only a refusal proves that a change was not made.
 * @param {{problem: import("../lib/api.js").Problem, unknown?: string}} props
 */
function Failed({ problem, unknown = "The change may have been made." }) {
  if (problem.status >= 400 && problem.status < 500) return html`<${Refusal} problem=${problem} />`;
  return html`<${Notice} tone="bad">
    <strong>The outcome is unknown</strong>
    <p>${unknown} Check before you try again.</p>
    <p>${problem.status ? problem.message : "No response has arrived."}</p>
  <//>`;
}

/**
 * @typedef {object} ActionProps
 * @property {string} title
 * @property {string} verb The label of the button.
 * @property {string} route
 * @property {Fields | null} fields Null while the form is incomplete.
 * @property {string} command
 * @property {string | ((result: any) => string)} done The message after a success.
 * @property {string} [unknown] What may have happened if the response is lost.
 * @property {boolean} [destructive]
 * @property {boolean} [guarded] Shows the warnings of a dry run, which must succeed before the change.
 * @property {string | null} [mistake] Why the form cannot be sent.
 * @property {string | ((dryRun: any) => string | false)} [retype] A name that the user must type first.
 * @property {string} [retypeLabel]
 * @property {(dryRun: any) => Content} [preview] As guarded, and shows the result of the dry run.
 * @property {number} [previewEveryMs] Repeats the dry run.
 * @property {(dryRun: any) => Fields | null} [pin] The fields that do exactly what the dry run has shown. Null: nothing is to do.
 * @property {(result: any) => void} [onDone]
 * @property {Content} [children]
 */

/** @type {(route: string | null, fields: Fields | null, everyMs?: number) => import("../lib/query.js").Query} */
function useDryRun(route, fields, everyMs = 0) {
  const settled = useSettled(fields);
  const query = useQuery(settled ? route : null, { ...settled, dry_run: true }, { everyMs });
  return JSON.stringify(settled) === JSON.stringify(fields) ? query : {};
}

/**
 * Sends a change and reports its outcome: in the dialog while that is open, and otherwise beside the screen.
 * @param {ActionProps} props
 */
function useAttempt({ title, route, done, unknown, onDone }) {
  const [attempt, setAttempt] = useState(/** @type {{isBusy?: boolean, failure?: Content}} */ ({}));
  const isOpen = useRef(true);
  useLayoutEffect(() => () => void (isOpen.current = false), []);

  /** @type {(request: Fields, knownWarnings: string[]) => Promise<void>} */
  async function send(request, knownWarnings) {
    const [screen, resetsBefore] = [place.value, resets];
    setAttempt({ isBusy: true });
    /** @type {import("../lib/query.js").Query} */
    const { data, problem } = await call(route, request, { signal: AbortSignal.timeout(RESPONSE_WITHIN_MS) }).then(
      (data) => ({ data }),
      (problem) => ({ problem }),
    );
    if (resets !== resetsBefore) return;
    refresh();
    if (!data) {
      const failure = html`<${Failed} problem=${problem} unknown=${unknown} />`;
      return isOpen.current ? setAttempt({ failure }) : keepOutcome(title, failure);
    }
    if (isOpen.current) closeDialog();
    const text = typeof done === "string" ? done : done(data);
    const warnings = (data.warnings ?? []).filter((/** @type {string} */ warning) => !knownWarnings.includes(warning));
    if (warnings.length) keepOutcome(text, html`<${Warnings} result=${{ warnings }} />`);
    else toast.set({ text });
    if (place.value === screen) onDone?.(data);
  }

  // It waits, because rendering between the events `input` and `change` would undo a click on a checkbox or an option.
  const forget = () => attempt.failure && setTimeout(() => setAttempt((present) => (present === attempt ? {} : present)));
  return { ...attempt, send, forget };
}

/** @param {ActionProps} props */
export function Action(props) {
  const { title, verb, route, fields, command, destructive, guarded, mistake, retype, preview, pin, children } = props;
  const [typed, setTyped] = useState("");
  const attempt = useAttempt(props);
  const isTried = Boolean(preview || guarded);
  const { data: tried, problem } = useDryRun(isTried && !mistake ? route : null, fields, props.previewEveryMs);
  const warnings = tried?.warnings ?? [];
  const name = typeof retype === "function" ? tried && retype(tried) : retype;
  const request = isTried ? tried && (pin ? pin(tried) : fields) : fields;
  const isReady = request && !mistake && !problem && !attempt.isBusy && (!name || typed === name);

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    if (isReady) attempt.send({ seen: tried?.seen, ...request }, warnings);
  }

  return html`<${Dialog} title=${title} kind=${classes(preview && "large")}>
    <form onSubmit=${submit} onInput=${attempt.forget}>
      <div class="fields">
        ${children}
        ${name &&
          html`<${Input} wide label=${props.retypeLabel ?? "Type its name to confirm"} placeholder=${name} value=${typed} onChange=${setTyped} />`}
      </div>
      ${preview && fields && !mistake && !problem &&
        html`<section class="preview" aria-label="Preview">${tried ? preview(tried) : html`<${Loading} />`}</section>`}
      ${mistake && html`<${Notice}>${mistake}<//>`}
      <${Warnings} result=${tried} />
      ${attempt.failure ?? (problem && html`<${Refusal} problem=${problem} />`)}
      <${Command} text=${command} />
      <footer>
        ${problem && html`<${Button} onClick=${() => (attempt.forget(), refresh())}>Check again<//>`}
        <${Button} data-cancel onClick=${closeDialog}>${attempt.isBusy ? "Do not wait" : "Cancel"}<//>
        <${Button} type="submit" kind=${destructive || name || warnings.length ? "danger" : "primary"} disabled=${!isReady}>${verb}<//>
      </footer>
    </form>
  <//>`;
}
