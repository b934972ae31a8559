// Calls of the JSON API. /openapi.json describes the arguments and results.
import { createParser } from "eventsource-parser";
import { login, logOut } from "./login.js";
import { Store } from "./store.js";

/** @typedef {Record<string, any>} Fields Any object of the API. The namespace Api has the exact types. */

/** isLost: the broker does not answer just now. */
export const session = new Store(/** @type {Api.Result<"GET /session"> & {isLost: boolean} | null} */ (null));

let untilLoginEnds = new AbortController();
login.watch(() => {
  session.value = null;
  untilLoginEnds.abort();
  untilLoginEnds = new AbortController();
});

/** Whether the states of brokers, leaders and replicas may be out of date: the broker has no quorum, or does not answer. */
export const isStale = () => Boolean(session.value?.isLost) || session.value?.cluster?.metadata_current === false;

/** A call that failed. Its status is 0 if the broker did not answer. */
export class Problem extends Error {
  /** @param {Pick<Api.Problem, "status" | "detail"> & Partial<Api.Problem>} fields */
  constructor({ status, detail, error, hint, field, reason }) {
    super(field ? `The value for “${field.replaceAll("_", " ")}” ${reason}.` : detail);
    this.status = status;
    this.error = error;
    this.hint = hint;
  }
}

export const unreachable = () =>
  new Problem({
    status: 0,
    detail: `The broker at ${location.host} does not answer.`,
    hint: "Check that it runs, or open the console of another broker.",
  });

/**
 * JSON.parse would round an integer beyond 2^53, such as a very large timestamp. Such an integer becomes a string of digits.
 * @param {string} text
 */
function parse(text) {
  if (!/[:,[]-?\d{16}/.test(text)) return JSON.parse(text);
  /** @type {(key: string, value: unknown, context?: {source?: string}) => unknown} */
  const keepDigits = (_, value, context) => (Number.isInteger(value) && !Number.isSafeInteger(value) && context?.source) || value;
  return JSON.parse(text, keepDigits);
}

/**
 * Puts each argument into the path, the query or the body. Undefined ones are left out.
 * @param {string} route As in the manual: "GET /topics/{topic}".
 * @param {Fields} fields
 */
function requestOf(route, fields) {
  const [method, pattern] = route.split(" ");
  const rest = Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
  const query = new URLSearchParams();
  const path = pattern.replace(/{(\w+)}/g, (_, name) => {
    const value = String(rest[name]);
    delete rest[name];
    if (![".", "..", "-"].includes(value)) return encodeURIComponent(value);
    query.set(name, value); // a browser would resolve the dots, so the API takes "-" and the name in the query
    return "-";
  });
  const hasBody = ["POST", "PUT", "PATCH"].includes(method);
  for (const [name, value] of hasBody ? [] : Object.entries(rest)) {
    for (const item of [value].flat()) query.append(name, item);
  }
  const search = query.toString().replaceAll("+", "%20");
  return { method, url: `..${path}${search && "?"}${search}`, body: hasBody ? JSON.stringify(rest) : undefined };
}

/**
 * @param {string} route
 * @param {Fields} fields
 * @param {{signal?: AbortSignal, accept?: string, header?: string}} options header: credentials to try, in place of the login
 */
async function send(route, fields, { signal, accept = "application/json", header }) {
  const { method, url, body } = requestOf(route, fields);
  const headers = new Headers({ Accept: accept, "X-Requested-With": "mq-console" }); // keeps the browser's login dialog away
  const authorization = header ?? login.value.header;
  if (authorization) headers.set("Authorization", authorization);
  if (body) headers.set("Content-Type", "application/json");
  const ended = AbortSignal.any([untilLoginEnds.signal, ...(signal ? [signal] : [])]);
  const response = await fetch(url, { method, headers, body, signal: ended, cache: "no-store" });
  if (response.ok) return response;
  const isProblem = response.headers.get("Content-Type")?.includes("json");
  const problem = isProblem ? await response.json() : { status: response.status, detail: `${response.status} ${response.statusText}` };
  throw header ? new Problem(problem) : refusal(problem);
}

/** @param {ConstructorParameters<typeof Problem>[0]} fields The broker's refusal of the login ends it. */
function refusal(fields) {
  if (fields.status === 401 && (login.value.header || session.value?.principal)) logOut(fields.detail);
  return new Problem(fields);
}

/** @param {unknown} error */
function rethrow(error) {
  throw error instanceof TypeError ? unreachable() : error;
}

/**
 * @template {string} R
 * @param {R} route As in the manual: "GET /topics/{topic}".
 * @param {Api.Arguments<R>} [fields]
 * @param {{signal?: AbortSignal, header?: string}} [options]
 * @returns {Promise<Api.Result<R>>}
 */
export const call = (route, fields, options = {}) =>
  send(route, fields ?? {}, options)
    .then((response) => response.text())
    .then(parse, rethrow);

/**
 * Calls a route that sends events. It resolves to the route's result; aborting the signal stops the broker's work.
 * @template {string} R
 * @param {R} route
 * @param {Api.Arguments<R>} fields
 * @param {AbortSignal} signal
 * @param {(event: string, data: any) => void} onEvent Api.Events has the type of each event's data.
 * @returns {Promise<Api.Result<R>>}
 */
export async function stream(route, fields, signal, onEvent) {
  /** @type {{event: string, data: any} | undefined} */
  let last;
  const parser = createParser({
    onEvent({ event = "", data }) {
      if (event === "end" || event === "error") last = { event, data: parse(data) };
      else onEvent(event, parse(data));
    },
  });
  await send(route, fields ?? {}, { signal, accept: "text/event-stream" })
    .then((response) => response.body?.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write: parser.feed })))
    .catch(rethrow);
  if (last?.event === "end") return last.data;
  throw last ? refusal(last.data) : unreachable();
}
