// An administrative change: who made it, and how to take it back.
import { Undo2 } from "lucide";
import { withBroker } from "../lib/command.js";
import { withUnit } from "../lib/durations.js";
import { html } from "../lib/html.js";
import { Command, Muted, withBreaks } from "./basics.js";
import { DialogButton, PreviewTable } from "./dialog.js";
import { Prose } from "./prose.js";
import { column } from "./table.js";

/** @typedef {import("../lib/html.js").Content} Content */

const VALUES_OF_EXPLANATION = 20;

/** @type {Map<string, (event: Api.Event) => Content>} */
const undoDialogs = new Map();

/**
 * Gives the events of one kind the button "Take back", wherever they are listed.
 * @param {Api.Event["kind"]} kind
 * @param {(event: Api.Event) => Content} dialogOf null if only the command can take this one back
 */
export const offerUndo = (kind, dialogOf) => void undoDialogs.set(kind, dialogOf);

/** @param {string | null | undefined} value Null is not set, and undefined is not known. */
const valueOf = (value) => (value === null ? html`<${Muted}>not set<//>` : value && html`<code>${value}</code>`);

const VALUE_COLUMNS = [
  column("Name", ({ name }) => html`<code>${withBreaks(name)}</code>`, "wide"),
  column("Now", ({ now }) => valueOf(now), "wide"),
  column("Afterwards", ({ afterwards }) => valueOf(afterwards), "wide"),
];

/** @param {{rows: {name: string, now?: string | null, afterwards: string | null}[]}} props */
export const ChangedValues = ({ rows }) => html`<${PreviewTable} columns=${VALUE_COLUMNS} rows=${rows} />`;

/**
 * The preview of an Action that replaces these settings. Its `seen` stands for the values under "Now".
 * @type {(settings: Record<string, string | null>) => (dryRun: {before?: Record<string, string | null>}) => Content}
 */
export const previewOfSettings = (settings) => ({ before }) => {
  const rows = Object.entries(settings).map(([name, afterwards]) => {
    const now = before && (before[name] ?? null);
    return { name, now: now && withUnit(name, now), afterwards };
  });
  return html`<${ChangedValues} rows=${rows} />`;
};

/** @param {{command?: string | null, note?: string | null}} props */
export const Undo = ({ command, note }) =>
  html`<div class="undo">
    ${command && html`<${Muted}>To take it back:<//><${Command} text=${withBroker(command)} />`}
    ${note && html`<${Muted}>${command ? "" : "No command takes it back. "}${note}<//>`}
  </div>`;

/**
 * The summary opens to show the command that takes the event back.
 * @param {{event: Api.Event, isExplained?: boolean}} props isExplained: the event is part of an explanation, which cuts its values
 */
export function EventSummary({ event, isExplained }) {
  const { summary, principal, address, undo, undo_note } = event;
  const line = html`<${Prose} text=${summary} />${principal && html` <${Muted}>by ${principal}${address && ` at ${address}`}<//>`}`;
  const text =
    isExplained || !(undo || undo_note)
      ? html`<div>${line}</div>`
      : html`<details class="change"><summary>${line}</summary><${Undo} command=${undo} note=${undo_note} /></details>`;
  const isCut = isExplained && event.changes.some(({ values }) => values.length >= VALUES_OF_EXPLANATION);
  const dialog = undo && !isCut && undoDialogs.get(event.kind)?.(event);
  return dialog ? html`<div class="reversible">${text}<${DialogButton} icon=${Undo2} dialog=${dialog}>Take back<//></div>` : text;
}
