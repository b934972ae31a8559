// Long reads. They render a few times a second however fast their records come, and end with their component.
import { useEffect, useState } from "preact/hooks";
import { stream } from "../lib/api.js";

/** @typedef {"GET /topics/{topic}/search"} SearchRoute */
/** @typedef {Api.Events<SearchRoute>["progress"]} Progress */
/** @typedef {{problem?: any, isRunning?: boolean}} Work */

const RENDER_MS = 200;

/**
 * One task at a time works on a state. It changes the state in place and calls changed().
 * @template {Work} State
 * @param {State} initial
 * @param {(state: State, signal: AbortSignal, changed: () => void) => Promise<void>} task
 * @returns {{state: State, start: () => void, stop: () => void}} The task starts by itself. start() runs it again.
 */
export function useWork(initial, task) {
  const [, setRenders] = useState(0);
  const [work] = useState(() => {
    const state = { ...initial, isRunning: true };
    let abort = new AbortController();
    let timer = 0;
    const render = () => {
      clearTimeout(timer);
      timer = 0;
      setRenders((renders) => renders + 1);
    };
    /** @param {Work} changes */
    const show = (changes) => {
      Object.assign(state, changes);
      render();
    };
    const stop = () => {
      abort.abort();
      show({ isRunning: false });
    };
    const start = async () => {
      abort.abort();
      const { signal } = (abort = new AbortController());
      show({ isRunning: true, problem: undefined });
      const problem = await task(state, signal, () => void (timer ||= setTimeout(render, RENDER_MS))).catch((error) => error);
      if (!signal.aborted) show({ isRunning: false, problem });
    };
    return { state, start, stop };
  });
  useEffect(() => {
    work.start();
    return work.stop;
  }, []);
  return work;
}

/**
 * One request of a search. Hits are handed over only with the cursor that follows them, so a broken stream repeats none.
 * @param {Api.Arguments<SearchRoute>} fields
 * @param {AbortSignal} signal
 * @param {(hits: Api.Record[], progress: Progress) => void} onProgress
 */
export function searchForward(fields, signal, onProgress) {
  /** @type {Api.Record[]} */
  const hits = [];
  return stream("GET /topics/{topic}/search", { ...fields, keep_late: true }, signal, (event, data) => {
    if (event === "record") hits.push(data);
    else if (!signal.aborted) onProgress(hits.splice(0), data);
  });
}

export const NO_COST = {
  scanned_records: 0, scanned_bytes: 0, elapsed_ms: 0, undecoded_records: 0, deleted_offsets: 0, unstable_offsets: 0, remaining_offsets: 0,
};
/** @typedef {typeof NO_COST} Cost */

/** @type {(earlier: Cost, latest: Partial<Cost>) => Cost} The cost of a search, from that of its earlier requests and its latest. */
export const costAfter = (earlier, latest) => ({
  .../** @type {Cost} */ (Object.fromEntries(Object.entries(earlier).map(([name, value]) => [name, value + (latest[name] ?? 0)]))),
  unstable_offsets: earlier.unstable_offsets || (latest.unstable_offsets ?? 0), // a search keeps the end that it began with
  remaining_offsets: latest.remaining_offsets ?? 0,
});

/** @param {Cost} cost */
export const shareDone = ({ scanned_records, remaining_offsets }) => scanned_records / (scanned_records + remaining_offsets || 1);
