// A position in a partition, as a form chooses it and as the command line writes it.
import { html } from "../lib/html.js";
import { Input, Select, TimeInput } from "../ui/form.js";

/** @typedef {{to: string, time?: string, offset?: string}} Position `to` is earliest, latest, time or offset. */

/** @param {string} ms The command line reads a number as milliseconds only if it has 13 digits. */
export const timePoint = (ms) => `@${ms.length === 13 || !(Number(ms) < 8e15) ? ms : new Date(Number(ms)).toISOString()}`;

/** @param {Position} position The POINT of mq-offsets(7); empty while the form is incomplete. */
export const pointOf = ({ to, time = "", offset = "" }) => (to === "time" ? time && timePoint(time) : to === "offset" ? offset : to);

/** @param {{label: string, options: Record<string, string>, to: string, bind: (name: any) => object}} props */
export const PositionInputs = ({ label, options, to, bind }) => html`
  <${Select} label=${label} options=${options} ...${bind("to")} value=${to} />
  ${to === "time" && html`<${TimeInput} label="Time" ...${bind("time")} />`}
  ${to === "offset" && html`<${Input} label="Offset" type="number" min="0" ...${bind("offset")} />`}
`;
