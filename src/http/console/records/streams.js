// The search and the live tail. Both read a stream of events, and render a few times a second however fast it is.
import { Play, Radio, SearchX, Square } from "lucide";
import { useEffect, useState } from "preact/hooks";
import { stream } from "../lib/api.js";
import { bytes, count, counted, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Button, Meter, Muted, Status } from "../ui/basics.js";
import { Empty, Loading, Refusal } from "../ui/states.js";
import { PAGE_RECORDS, Rows } from "./rows.js";
import { Export } from "./whole.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const RENDER_MS = 200;
export const SEARCH_HITS = 100;
const TAIL_ROWS = 200;
const TAIL_RATE_MAX = 2000; // records per second
const TAIL_PAUSE_MS = 1000;

/**
 * Runs `work` while the component lives. It changes `state` in place and calls changed().
 * @template {object} State
 * @param {State} initial
 * @param {(state: State, signal: AbortSignal, changed: () => void) => Promise<void>} work
 * @returns {[State, () => void]} the state, and a function that aborts the work
 */
function useWork(initial, work) {
  const [[state, abort]] = useState(() => /** @type {const} */ ([initial, new AbortController()]));
  const [, setRenders] = useState(0);
  useEffect(() => {
    let timer = 0;
    const render = () => {
      timer = 0;
      setRenders((renders) => renders + 1);
    };
    const changed = () => void (timer ||= setTimeout(render, RENDER_MS));
    work(state, abort.signal, changed).finally(changed);
    return () => abort.abort();
  }, []);
  return [state, () => abort.abort()];
}

const SEARCH_STATES = {
  running: ["info", "Searching"],
  end: ["good", "Searched to the end"],
  hits: ["warn", "Paused at the limit of hits"],
  bytes: ["warn", "Paused at the limit of bytes"],
  time: ["warn", "Paused at the limit of time"],
  user: ["warn", "Stopped"],
  failed: ["bad", "Failed"],
};

/** @param {{fields: Fields, onContinue: (cursor: string) => void}} props */
function SearchStep({ fields, onContinue }) {
  const initial = { hits: /** @type {Fields[]} */ ([]), cost: /** @type {Fields} */ ({}), problem: /** @type {unknown} */ (null) };
  const [{ hits, cost, problem }, stop] = useWork(initial, async (state, signal, changed) => {
    const onEvent = (event, data) => {
      if (event === "record") state.hits.push(data);
      else state.cost = data;
      changed();
    };
    try {
      state.cost = await stream("GET /topics/{topic}/search", { ...fields, limit: SEARCH_HITS }, signal, onEvent);
    } catch (error) {
      if (signal.aborted) state.cost.stopped = "user";
      else state.problem = error;
    }
  });
  const { stopped, cursor, scanned_records = 0, scanned_bytes = 0, remaining_offsets, elapsed_ms = 0 } = cost;
  const isRunning = !stopped && !problem;
  const [tone, status] = SEARCH_STATES[problem ? "failed" : (stopped ?? "running")];
  return html`
    <div class="progress" role="group" aria-label="Search">
      <${Status} tone=${tone}>${status}<//>
      <b>${counted(hits.length, "hit")}</b>
      <${Muted}>Scanned ${counted(scanned_records, "record")} (${bytes(scanned_bytes)}) in ${duration(elapsed_ms)}<//>
      ${remaining_offsets > 0 &&
        html`<${Meter} share=${scanned_records / (scanned_records + remaining_offsets)} /><${Muted}>${count(remaining_offsets)} left<//>`}
      <div class="actions">
        <${Export} records=${hits} />
        ${isRunning && html`<${Button} icon=${Square} onClick=${stop}>Stop<//>`}
        ${!isRunning && stopped !== "end" && cursor && html`<${Button} icon=${Play} onClick=${() => onContinue(cursor)}>Search on<//>`}
      </div>
    </div>
    ${problem && html`<${Refusal} problem=${problem} />`}
    <${Rows} records=${hits} errors=${cost.errors} warnings=${cost.warnings} undecoded=${cost.undecoded_records} />
    ${stopped === "end" && !hits.length && html`<${Empty} icon=${SearchX} title="No record matches" />`}
  `;
}

/** @param {{fields: Fields}} props */
export function Search({ fields }) {
  const [step, setStep] = useState({ number: 0, cursor: /** @type {string | undefined} */ (undefined) });
  const onContinue = (cursor) => setStep({ number: step.number + 1, cursor });
  return html`<${SearchStep} key=${step.number} fields=${{ ...fields, cursor: step.cursor }} onContinue=${onContinue} />`;
}

/** @typedef {{records: Fields[] | null, errors: Fields[], warnings?: string[], undecoded?: number, isSkipping: boolean, problem: any}} TailState */

/**
 * Follows the topic from its newest records, until the tab is hidden or the records come too fast to show.
 * @param {Fields} fields
 * @param {TailState} state
 * @param {AbortSignal} signal
 * @param {() => void} changed
 */
async function follow(fields, state, signal, changed) {
  const leave = new AbortController();
  /** @type {Fields[]} */
  const newestFirst = [];
  let second = { began: performance.now(), records: 0 };
  const onEvent = (event, data) => {
    if (performance.now() - second.began > 1000) [second, state.isSkipping] = [{ began: performance.now(), records: 0 }, false];
    if (event === "record") {
      newestFirst.unshift(data);
      newestFirst.splice(TAIL_ROWS);
      state.isSkipping ||= ++second.records > TAIL_RATE_MAX;
    } else {
      const { errors, warnings, undecoded_records: undecoded } = data;
      Object.assign(state, { records: newestFirst, errors, warnings, undecoded, problem: null });
      changed();
    }
    if (document.hidden || second.records > TAIL_RATE_MAX) leave.abort();
  };
  const either = AbortSignal.any([signal, leave.signal]);
  await stream("GET /topics/{topic}/records", { ...fields, last: PAGE_RECORDS }, either, onEvent).catch((problem) => {
    if (!either.aborted) state.problem = problem;
  });
}

/** @param {{fields: Fields}} props */
export function Tail({ fields }) {
  /** @type {TailState} */
  const initial = { records: null, errors: [], isSkipping: false, problem: null };
  const isFinal = (problem) => problem?.status >= 400 && problem.status < 500;
  const [{ records, errors, warnings, undecoded, isSkipping, problem }] = useWork(initial, async (state, signal, changed) => {
    while (!signal.aborted && !isFinal(state.problem)) {
      if (!document.hidden) await follow(fields, state, signal, changed);
      changed();
      await new Promise((resolve) => setTimeout(resolve, TAIL_PAUSE_MS));
    }
  });
  return html`
    <div class="progress">
      <${Status} tone=${problem ? "bad" : "good"}>${isFinal(problem) ? "Ended" : problem ? "Connecting again" : "Live"}<//>
      <${Muted}>${isSkipping ? "Records arrive too fast, so these are samples." : `The newest ${TAIL_ROWS} records stay on the screen.`}<//>
      <div class="actions"><${Export} records=${records ?? []} /></div>
    </div>
    ${problem && html`<${Refusal} problem=${problem} />`}
    ${records ? html`<${Rows} records=${records} errors=${errors} warnings=${warnings} undecoded=${undecoded} />` : !problem && html`<${Loading} />`}
    ${records?.length === 0 && html`<${Empty} icon=${Radio} title="Waiting for records" />`}
  `;
}
