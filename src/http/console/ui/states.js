// What a screen shows instead of its data: loading, empty, failed or not allowed.
import { CircleAlert, Inbox, Lock, RefreshCw, SearchX, ShieldOff, TriangleAlert, Unplug } from "lucide";
import { html } from "../lib/html.js";
import { refresh } from "../lib/query.js";
import { Button, Icon } from "./basics.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {import("../lib/api.js").Problem} Problem */

export const Loading = () => html`<div class="loading" role="status" aria-label="Loading"><i /><i /><i /></div>`;

/** @param {{icon?: import("./basics.js").IconShape, title: string, children?: Content}} props */
export const Empty = ({ icon = Inbox, title, children }) =>
  html`<div class="empty"><${Icon} shape=${icon} /><strong>${title}</strong>${children}</div>`;

/** @param {{tone?: import("./basics.js").Tone, children: Content}} props */
export const Notice = ({ tone = "warn", children }) =>
  html`<div class="notice ${tone}" role=${tone === "bad" ? "alert" : "status"}>
    <${Icon} shape=${TriangleAlert} /><div>${children}</div>
  </div>`;

/** @param {string} text The API writes some warnings as clauses, which the command prints after "warning:". */
export const sentence = (text) => text[0].toUpperCase() + text.slice(1).replace(/\.?$/, ".");

/** @param {{result?: {warnings?: string[]}}} props The warnings of any result of the API. */
export const Warnings = ({ result }) => result?.warnings?.map((text) => html`<${Notice}>${sentence(text)}<//>`);

/** @type {Record<number | string, [string, import("./basics.js").IconShape]>} */
const FAILURES = {
  0: ["No connection", Unplug],
  403: ["Not allowed", Lock],
  404: ["Not found", SearchX],
  SECURITY_DISABLED: ["ACLs are turned off", ShieldOff],
};

/** @param {{problem: Problem}} props */
const Details = ({ problem }) =>
  html`<p>${problem.message}</p>
    ${problem.hint && html`<p>${problem.hint}</p>`} ${problem.error && html`<code class="muted">${problem.error}</code>`}`;

/** @param {{problem: Problem}} props The failure of an action. */
export const Refusal = ({ problem }) =>
  html`<${Notice} tone="bad">${problem.status === 403 && html`<strong>Not allowed</strong>`}<${Details} problem=${problem} /><//>`;

/** @param {{problem: Problem}} props The failure of a read. */
export function Failure({ problem }) {
  const [title, icon] = FAILURES[problem.error ?? ""] ?? FAILURES[problem.status] ?? ["The request failed", CircleAlert];
  return html`<div role="alert">
    <${Empty} icon=${icon} title=${title}><${Details} problem=${problem} /><${Button} icon=${RefreshCw} onClick=${refresh}>Try again<//><//>
  </div>`;
}

/**
 * @param {{query: import("../lib/query.js").Query, quiet?: boolean, children: (data: any) => Content}} props
 *   quiet: do not name the brokers that did not answer, because the content does
 */
export function Loaded({ query: { data, problem }, quiet, children: render }) {
  if (!data) return problem ? html`<${Failure} problem=${problem} />` : html`<${Loading} />`;
  const missing = data.unavailable_brokers ?? [];
  const brokers = `${missing.length > 1 ? "brokers" : "broker"} ${missing.join(", ")}`;
  return html`
    ${problem && problem.status !== 0 && html`<${Notice}>This is an earlier result. ${problem.message}<//>`}
    <${Warnings} result=${data} /> ${render(data)}
    ${missing.length > 0 && !quiet && html`<p class="partial">Without the data of ${brokers}, which did not answer.</p>`}
  `;
}
