// Reads that keep themselves fresh.
import { useEffect, useState } from "preact/hooks";
import { call, unreachable } from "./api.js";
import { Store } from "./store.js";

/** @typedef {import("./api.js").Fields} Fields */
/**
 * @template [Data=Fields]
 * @typedef {{data?: Data, problem?: import("./api.js").Problem}} Query Neither: it is loading. Both: the data is old.
 */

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
 * @param {{everyMs: number, overdueMs?: number}} times everyMs 0: only after refresh() or a passing failure
 * @param {(result: Query) => void} onResult
 * @returns {() => void} stops it
 */
function poll(route, fields, { everyMs, overdueMs }, onResult) {
  let abort = new AbortController();
  let timer = 0;
  const stop = () => {
    abort.abort();
    clearTimeout(timer);
  };
  const read = async () => {
    stop();
    const { signal } = (abort = new AbortController());
    if (overdueMs) timer = setTimeout(() => onResult({ problem: unreachable() }), overdueMs);
    /** @type {Query} */
    const result = await call(route, fields, { signal }).then(
      (data) => ({ data }),
      (problem) => ({ problem }),
    );
    if (signal.aborted) return;
    clearTimeout(timer);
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
 * @template {string} R
 * @param {R | null} route null: read nothing
 * @param {Api.Arguments<R>} [fields]
 * @param {{everyMs?: number, overdueMs?: number, keepsRows?: boolean}} [options]
 *   overdueMs: a read that takes longer counts as failed until it ends; keepsRows: show the old result until that of new fields arrives
 * @returns {Query<Api.Result<R>>}
 */
export function useQuery(route, fields, { everyMs = POLL_MS, overdueMs, keepsRows = false } = {}) {
  const key = JSON.stringify([route, fields]);
  const [state, setState] = useState(/** @type {Query<any> & {key?: string}} */ ({}));
  useEffect(() => {
    if (!route) return;
    return poll(route, fields ?? {}, { everyMs, overdueMs }, ({ data, problem }) => {
      setState((old) => ({ key, problem, data: isPassing(problem) && old.key === key ? old.data : data }));
    });
  }, [key, everyMs]);
  return state.key === key || keepsRows ? state : {};
}

/**
 * One page of a list.
 * @template {string} R
 * @param {R} route
 * @param {Api.Arguments<R>} [fields] The list returns to its first page when they change.
 * @param {number} [limit]
 */
export function usePages(route, fields, limit = 50) {
  const key = JSON.stringify(fields ?? {});
  const [trail, setTrail] = useState({ key, cursors: /** @type {string[]} */ ([]) });
  const cursors = trail.key === key ? trail.cursors : [];
  const query = useQuery(/** @type {any} */ (route), Object.assign({ limit, after: cursors.at(-1) }, fields), { keepsRows: true });
  const next = query.data?.next;
  // The last row of a later page has gone.
  useEffect(() => {
    if (cursors.length && query.data?.items.length === 0) setTrail({ key, cursors: cursors.slice(0, -1) });
  }, [query.data]);
  return {
    .../** @type {Query<Api.Result<R>>} */ (query),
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
