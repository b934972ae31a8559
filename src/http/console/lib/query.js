// Reads that keep themselves fresh.
import { useEffect, useState } from "preact/hooks";
import { call } from "./api.js";
import { Store } from "./store.js";

/** @typedef {import("./api.js").Fields} Fields */
/** @typedef {{data?: Fields, problem?: import("./api.js").Problem}} Query Neither: it is loading. Both: the data is old. */

const POLL_MS = 3000;
const changes = new Store(0);

/** @param {Query["problem"]} problem Whether the same request may succeed in a moment. */
const isPassing = (problem) => problem !== undefined && (problem.status === 0 || problem.status >= 500);

/** Makes every query on the screen read again now. */
export const refresh = () => changes.set(changes.value + 1);

document.addEventListener("visibilitychange", () => document.hidden || refresh());

/**
 * Reads a route again and again while the tab is visible. A read starts only after the previous one has ended.
 * @param {string} route
 * @param {Fields} fields
 * @param {number} everyMs 0: only after refresh() or a passing failure
 * @param {(result: Query) => void} onResult
 * @returns {() => void} stops it
 */
function poll(route, fields, everyMs, onResult) {
  let abort = new AbortController();
  let timer = 0;
  const stop = () => {
    abort.abort();
    clearTimeout(timer);
  };
  const read = async () => {
    stop();
    const { signal } = (abort = new AbortController());
    /** @type {Query} */
    const result = await call(route, fields, { signal }).then(
      (data) => ({ data }),
      (problem) => ({ problem }),
    );
    if (signal.aborted) return;
    onResult(result);
    // Each denied request is a line of the audit log, and a malformed one stays malformed.
    const isFinal = [400, 401, 403].includes(result.problem?.status ?? 0);
    const waitMs = everyMs || (isPassing(result.problem) ? POLL_MS : 0);
    if (waitMs && !isFinal) timer = setTimeout(() => document.hidden || read(), waitMs);
  };
  const unwatch = changes.watch(read);
  read();
  return () => {
    unwatch();
    stop();
  };
}

/**
 * @param {string | null} route null: read nothing
 * @param {Fields} [fields]
 * @param {{everyMs?: number, keepsRows?: boolean}} [options] keepsRows: show the old result until that of new fields arrives
 * @returns {Query}
 */
export function useQuery(route, fields = {}, { everyMs = POLL_MS, keepsRows = false } = {}) {
  const key = JSON.stringify([route, fields]);
  const [state, setState] = useState(/** @type {Query & {key?: string}} */ ({}));
  useEffect(() => {
    if (!route) return;
    return poll(route, fields, everyMs, ({ data, problem }) => {
      setState((old) => ({ key, problem, data: isPassing(problem) && old.key === key ? old.data : data }));
    });
  }, [key, everyMs]);
  return state.key === key || keepsRows ? state : {};
}

/**
 * One page of a list.
 * @param {string} route
 * @param {Fields} [fields] The list returns to its first page when they change.
 * @param {number} [limit]
 */
export function usePages(route, fields = {}, limit = 50) {
  const key = JSON.stringify(fields);
  const [trail, setTrail] = useState({ key, cursors: /** @type {string[]} */ ([]) });
  const cursors = trail.key === key ? trail.cursors : [];
  const query = useQuery(route, { ...fields, limit, after: cursors.at(-1) }, { keepsRows: true });
  const next = query.data?.next;
  return {
    ...query,
    skipped: cursors.length * limit,
    back: cursors.length ? () => setTrail({ key, cursors: cursors.slice(0, -1) }) : undefined,
    forward: next != null ? () => next !== cursors.at(-1) && setTrail({ key, cursors: [...cursors, next] }) : undefined,
  };
}

/**
 * A value after it has stopped changing, such as a text while it is typed.
 * @template T
 * @param {T} value
 */
export function useSettled(value, delayMs = 200) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [JSON.stringify(value)]);
  return settled;
}
