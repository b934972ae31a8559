// Saves all records of a search or a range, as the lines of `mq consume -J`.
// The lines go into blobs as they come. The browser keeps those outside the tab.
import { Play, X } from "lucide";
import { save } from "../lib/bytes.js";
import { bytes, counted, sum } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Button, Meter, Muted, Status } from "../ui/basics.js";
import { Refusal } from "../ui/states.js";
import { isComparison, isSearch, readingOf, startOf } from "./choice.js";
import { Undecoded } from "./decoded.js";
import { Gaps } from "./rows.js";
import { jsonLine } from "./whole.js";
import { costAfter, NO_COST, searchForward, shareDone, useWork } from "./work.js";

/** @typedef {Api.Arguments<import("./work.js").SearchRoute>} SearchFields */
/**
 * @typedef {object} Exported
 * @property {Blob[]} parts
 * @property {number} records
 * @property {number} size
 * @property {import("./work.js").Cost} cost
 * @property {{cursor?: string, end?: string}} position
 * @property {Api.PartitionError[]} errors
 * @typedef {Exported & import("./work.js").Work} ExportState
 */

const REQUEST_LIMITS = { limit: 100_000, max_bytes: 64 << 20 };

/** @type {(topic: string, choice: import("./choice.js").Choice) => SearchFields} */
function fieldsOf(topic, choice) {
  const { field, decode, ...reading } = readingOf(topic, choice);
  return { ...reading, ...startOf(choice), field: field?.filter(isComparison), decode: decode && isSearch(choice), as_stored: true };
}

/** @param {Blob[]} parts A browser without room makes blobs that cannot be read, and says so only then. */
const checkStored = (parts) =>
  Promise.all(parts.map((part) => part.slice(-1).arrayBuffer())).catch(() => {
    throw new Error("The browser has no room for this file. Export a part of it, or use mq consume -J.");
  });

/** @type {(fields: SearchFields, state: ExportState, signal: AbortSignal, changed: () => void) => Promise<void>} */
async function exportAll(fields, state, signal, changed) {
  state.errors = [];
  for (let isAtEnd = false; !isAtEnd; ) {
    const [earlier, checked] = [state.cost, state.parts.length];
    const result = await searchForward({ ...fields, ...REQUEST_LIMITS, ...state.position }, signal, (hits, progress) => {
      const parts = hits.length ? [new Blob([hits.map(jsonLine).join("")])] : [];
      state.parts.push(...parts);
      state.records += hits.length;
      state.size += sum(parts.map((part) => part.size));
      state.cost = costAfter(earlier, progress);
      state.position = { cursor: progress.cursor, end: progress.end };
      changed();
    });
    state.cost = costAfter(earlier, result);
    await checkStored(state.parts.slice(checked));
    // Records that are still being loaded count as errors too, so a request without progress ends the loop.
    isAtEnd = result.stopped === "end" || (result.errors.length > 0 && result.scanned_bytes === 0);
    if (isAtEnd) state.errors = result.errors;
  }
  if (state.errors.length) return;
  await checkStored(state.parts);
  signal.throwIfAborted();
  if (state.records) save(state.parts.splice(0), `${fields.topic}.jsonl`);
}

/** @param {{topic: string, choice: import("./choice.js").Choice, onClose: () => void}} props It saves no file that lacks a partition. */
export function Export({ topic, choice, onClose }) {
  /** @type {ExportState} */
  const initial = { parts: [], records: 0, size: 0, cost: NO_COST, position: {}, errors: [] };
  const work = useWork(initial, (...given) => exportAll(fieldsOf(topic, choice), ...given));
  const { records, size, cost, errors, problem, isRunning } = work.state;
  const isDone = !isRunning && !problem && !errors.length;
  const [tone, status] = isRunning ? ["info", "Exporting"] : !isDone ? ["bad", "Not saved yet"] : ["good", records ? "Exported" : "Nothing to export"];
  return html`<section class="card" aria-label="Export">
    <div class="progress">
      <${Status} tone=${tone}>${status}<//>
      <b>${counted(records, "record")} (${bytes(size)})</b>
      ${isRunning && html`<${Meter} share=${shareDone(cost)} /><${Muted}>Leaving this screen cancels it.<//>`}
      <div class="actions">
        ${!isRunning && !isDone && html`<${Button} icon=${Play} onClick=${work.start}>Continue<//>`}
        <${Button} icon=${X} onClick=${onClose}>${isDone ? "Dismiss" : "Cancel"}<//>
      </div>
    </div>
    ${problem && html`<${Refusal} problem=${problem} />`}
    <${Gaps} errors=${errors} deleted=${cost.deleted_offsets} unstable=${cost.unstable_offsets} />
    <${Undecoded} count=${cost.undecoded_records} />
  </section>`;
}
