// An administrative change: who made it, and how to take it back.
import { withBroker } from "../lib/command.js";
import { html } from "../lib/html.js";
import { Command, Muted } from "./basics.js";
import { Prose } from "./prose.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

/** @param {{command?: string | null, note?: string | null}} props */
export const Undo = ({ command, note }) =>
  html`<div class="undo">
    ${command && html`<${Muted}>To take it back:<//><${Command} text=${withBroker(command)} />`}
    ${note && html`<${Muted}>${command ? "" : "No command takes it back. "}${note}<//>`}
  </div>`;

/** @param {{event: Fields}} props The summary opens to show the way back, if the event is administrative. */
export function EventSummary({ event: { summary, principal, address, undo, undo_note } }) {
  const line = html`<${Prose} text=${summary} />${principal && html` <${Muted}>by ${principal}${address && ` at ${address}`}<//>`}`;
  if (!undo && !undo_note) return line;
  return html`<details class="change"><summary>${line}</summary><${Undo} command=${undo} note=${undo_note} /></details>`;
}
