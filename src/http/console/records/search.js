// A search. It pauses after each page of hits, and keeps the earlier pages.
import { ChevronLeft, ChevronRight, Play, SearchX, Square } from "lucide";
import { useState } from "preact/hooks";
import { call } from "../lib/api.js";
import { bytes, count, counted, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Button, Meter, Muted, Status } from "../ui/basics.js";
import { Empty, Notice, Refusal, Warnings } from "../ui/states.js";
import { Gaps, NotNumbers, Rows } from "./rows.js";
import { costAfter, NO_COST, searchForward, shareDone, useWork } from "./work.js";

/** @typedef {import("./choice.js").Reading} Reading */
/**
 * @typedef {object} Found
 * @property {Api.Record[]} hits
 * @property {import("./work.js").Cost} cost
 * @property {{cursor?: string, end?: string}} position
 * @property {{stopped: string, errors: Api.PartitionError[], warnings?: string[]}} [result] Of the last request, if it has ended.
 * @typedef {Found & import("./work.js").Work} SearchState
 */

const PAGE_HITS = 100;
const STATES = {
  running: ["info", "Searching"],
  end: ["good", "Searched to the end"],
  partly: ["bad", "Some partitions are not searched"],
  hits: ["warn", "Paused at the limit of hits"],
  bytes: ["warn", "Paused at the limit of bytes"],
  time: ["warn", "Paused at the limit of time"],
  budget: ["warn", "Paused; older records remain"],
  user: ["warn", "Stopped"],
  failed: ["bad", "Failed"],
};

/** @param {SearchState} state */
const roomOnPage = ({ hits }) => PAGE_HITS - (hits.length % PAGE_HITS);

/** @type {(fields: Reading, state: SearchState, signal: AbortSignal, changed: () => void) => Promise<void>} */
async function forward(fields, state, signal, changed) {
  const earlier = state.cost;
  /** @type {Parameters<typeof searchForward>[2]} */
  const onProgress = (hits, progress) => {
    state.hits.push(...hits);
    state.cost = costAfter(earlier, progress);
    state.position = { cursor: progress.cursor, end: progress.end };
    changed();
  };
  const result = await searchForward({ ...fields, ...state.position, limit: roomOnPage(state) }, signal, onProgress);
  onProgress([], result);
  state.result = result;
}

/** @type {(fields: Reading, state: SearchState, signal: AbortSignal) => Promise<void>} */
async function backward(fields, state, signal) {
  const last = roomOnPage(state);
  const page = await call("GET /topics/{topic}/records", { ...fields, last, before: state.position.cursor }, { signal });
  state.hits.push(...page.records.toReversed());
  state.cost = costAfter(state.cost, page);
  state.position = { cursor: page.previous ?? undefined };
  const stopped = page.previous === null || page.errors.length ? "end" : page.records.length === last ? "hits" : "budget";
  state.result = { ...page, stopped };
}

/** @param {SearchState} state */
function stageOf({ isRunning, problem, result }) {
  if (isRunning || problem) return problem ? "failed" : "running";
  return result?.stopped === "end" && result.errors.length ? "partly" : (result?.stopped ?? "user");
}

/** @param {import("./work.js").Cost} cost */
const Scanned = (cost) => html`
  <${Muted}>Scanned ${counted(cost.scanned_records, "record")} (${bytes(cost.scanned_bytes)}) in ${duration(cost.elapsed_ms)}<//>
  ${cost.remaining_offsets > 0 && html`<${Meter} share=${shareDone(cost)} /><${Muted}>${count(cost.remaining_offsets)} left<//>`}
`;

/** @param {{fields: Reading, start: object | null, actions: import("../lib/html.js").Content}} props Without a start, it goes backward. */
export function Search({ fields, start, actions }) {
  const work = useWork(/** @type {SearchState} */ ({ hits: [], cost: NO_COST, position: {} }), (state, signal, changed) => {
    state.result = undefined;
    return (start ? forward : backward)({ ...fields, ...start }, state, signal, changed);
  });
  const { hits, cost, position, result, problem, isRunning } = work.state;
  const [wanted, setWanted] = useState(0); // the first hit of a page, which the search may not have found yet
  const first = Math.min(wanted, Math.max(Math.ceil(hits.length / PAGE_HITS) - 1, 0) * PAGE_HITS);
  const shown = hits.slice(first, first + PAGE_HITS);
  const stage = stageOf(work.state);
  const [tone, status] = STATES[stage];
  const searchOn = () => {
    setWanted(hits.length - (hits.length % PAGE_HITS));
    work.start();
  };
  const canGoOn = stage !== "end" && (position.cursor || !hits.length) && problem?.status !== 400;
  const next =
    first + PAGE_HITS < hits.length
      ? html`<${Button} class="button forward" icon=${ChevronRight} onClick=${() => setWanted(first + PAGE_HITS)}>Next<//>`
      : !isRunning && canGoOn && html`<${Button} icon=${Play} onClick=${searchOn}>Search on<//>`;
  return html`
    <div class="progress" role="group" aria-label="Search">
      <${Status} tone=${tone}>${status}<//>
      <b>${counted(hits.length, "hit")}${stage !== "end" && " so far"}</b>
      ${hits.length > PAGE_HITS && html`<span>Showing ${count(first + 1)}–${count(first + shown.length)}</span>`}
      ${start ? html`<${Scanned} ...${cost} />` : html`<${Muted}>The newest first<//>`}
      <div class="actions">
        ${(hits.length > 0 || stage !== "end") && problem?.status !== 400 && actions}
        ${hits.length > PAGE_HITS &&
          html`<${Button} icon=${ChevronLeft} disabled=${!first} onClick=${() => setWanted(first - PAGE_HITS)}>Back<//>`}
        ${next} ${isRunning && html`<${Button} icon=${Square} onClick=${work.stop}>Stop<//>`}
      </div>
    </div>
    ${problem && html`<${Refusal} problem=${problem} />`}
    <${Warnings} result=${result} />
    <${Gaps} errors=${result?.errors} deleted=${start ? cost.deleted_offsets : 0} unstable=${cost.unstable_offsets} />
    ${!start && cost.deleted_offsets > 0 && html`<${Notice}>Older records were deleted during the search.<//>`}
    <${NotNumbers} records=${hits} />
    <${Rows} records=${shown} undecoded=${cost.undecoded_records} />
    ${stage === "end" && !hits.length && html`<${Empty} icon=${SearchX} title="No record matches" />`}
  `;
}
