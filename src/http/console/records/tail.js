// The live tail. After every break it asks for the newest records since its cursor, and the broker counts what lies between.
import { Radio } from "lucide";
import { useEffect, useRef } from "preact/hooks";
import { session, stream, unreachable } from "../lib/api.js";
import { count, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { place, setQuery } from "../lib/router.js";
import { useStore } from "../lib/store.js";
import { Muted, Status } from "../ui/basics.js";
import { Empty, Loading, Notice, Refusal, Warnings } from "../ui/states.js";
import { Gaps, NotNumbers, PAGE_RECORDS, Rows } from "./rows.js";
import { useWork } from "./work.js";

/** @typedef {import("./choice.js").Reading} Reading */
/** @typedef {Api.Events<"GET /topics/{topic}/records">["position"]} Position */
/**
 * @typedef {object} Followed
 * @property {Api.Record[]} records The newest first.
 * @property {number} received
 * @property {number} skipped Offsets, so an upper bound of the records.
 * @property {Position} [position] The latest one.
 * @property {boolean} [hasRestarted] The broker has refused its cursor.
 * @property {unknown} [outage] Why it must connect again.
 * @typedef {Followed & import("./work.js").Work} TailState
 */

const TAIL_ROWS = 200;
const TAIL_RATE_MAX = 2000; // records per second
const TAIL_PAUSE_MS = 1000;

/** @param {TailState} state If the cursor was not at fault, the next request is refused too. */
function restart(state) {
  Object.assign(state, { records: [], received: 0, skipped: 0, position: undefined, hasRestarted: true });
  setQuery({ since: null });
}

/**
 * Follows the topic until shouldLeave(), or until the records come too fast to show. The URL keeps where the tail began, for a reload.
 * @param {Reading} fields
 * @param {TailState} state
 * @param {{signal: AbortSignal, changed: () => void, shouldLeave: () => boolean}} control
 */
async function follow(fields, state, { signal, changed, shouldLeave }) {
  const leave = new AbortController();
  const either = AbortSignal.any([signal, leave.signal]);
  const since = state.position?.cursor ?? place.value.query.since;
  /** @type {Api.Record[]} They count only with the position that follows them, so a broken stream repeats none. */
  const group = [];
  let second = { began: performance.now(), records: 0 };
  let deleted = 0;
  /** @param {Position} position */
  const onPosition = (position) => {
    if (!since && position.start) setQuery({ since: position.start });
    if (performance.now() - second.began > 1000) second = { began: performance.now(), records: 0 };
    second.records += group.length;
    state.received += group.length;
    state.skipped += (position.skipped_offsets ?? 0) + position.deleted_offsets - deleted;
    deleted = position.deleted_offsets;
    state.records = [...group.splice(0).reverse(), ...state.records].slice(0, TAIL_ROWS);
    Object.assign(state, { position, outage: undefined });
    changed();
    if (shouldLeave() || second.records > TAIL_RATE_MAX) leave.abort();
  };
  await stream("GET /topics/{topic}/records", { ...fields, since, last: since ? TAIL_ROWS : PAGE_RECORDS }, either, (event, data) => {
    if (event === "record") group.push(data);
    else if (!either.aborted) onPosition(data);
  }).catch((problem) => {
    if (either.aborted) return;
    if (since && problem.status === 400) return restart(state);
    if (problem.status >= 400 && problem.status < 500 && problem.status !== 429) throw problem;
    state.outage = problem;
    changed();
  });
}

/** @param {{fields: Reading, isStopped: boolean, actions: import("../lib/html.js").Content}} props */
export function Tail({ fields, isStopped, actions }) {
  const stopped = useRef(isStopped);
  const work = useWork(/** @type {TailState} */ ({ records: [], received: 0, skipped: 0 }), async (state, signal, changed) => {
    // A tail that is loaded as stopped reads once.
    const isDone = () => stopped.current && Boolean(state.position);
    while (!signal.aborted && !isDone()) {
      if (!document.hidden) await follow(fields, state, { signal, changed, shouldLeave: () => document.hidden || isDone() });
      await new Promise((resolve) => setTimeout(resolve, TAIL_PAUSE_MS));
    }
  });
  const { records, received, skipped, position, problem, hasRestarted } = work.state;
  const isLost = useStore(session)?.isLost; // a frozen broker leaves the stream open
  const outage = work.state.outage ?? (isLost && unreachable());
  useEffect(() => {
    if (stopped.current === isStopped) return;
    stopped.current = isStopped;
    if (!isStopped) work.start();
    else if (position) work.stop();
  }, [isStopped]);
  const following = outage ? ["bad", "Connecting again"] : position ? ["good", "Live"] : ["info", "Connecting"];
  const [tone, status] = problem ? ["bad", "Ended"] : isStopped ? ["plain", "Stopped"] : following;
  const failure = problem ?? (!isStopped && outage);
  return html`
    <div class="progress" role="group" aria-label="Tail">
      <${Status} tone=${tone}>${status}<//>
      <${Muted}>${counted(received, "record")}, the newest first${received > TAIL_ROWS && `; ${count(TAIL_ROWS)} stay on the screen`}<//>
      <div class="actions">${records.length > 0 && actions}</div>
    </div>
    ${failure && html`<${Refusal} problem=${failure} />`}
    ${hasRestarted && position &&
      html`<${Notice}>The tail has lost its place and begun again with the newest records. The topic may have been created again.<//>`}
    ${skipped > 0 &&
      html`<${Notice}>The tail has skipped up to ${counted(skipped, "record")}, because it fell behind. Export has all that the topic keeps.<//>`}
    <${Warnings} result=${position} />
    <${Gaps} errors=${position?.errors} />
    <${NotNumbers} records=${records} />
    <${Rows} records=${records} undecoded=${position?.undecoded_records} />
    ${!position && !failure && html`<${Loading} />`}
    ${position && !records.length && html`<${Empty} icon=${Radio} title=${isStopped || problem ? "No records" : "Waiting for records"} />`}
  `;
}
