// The resource table: what is limited or can grow in a broker, and who holds it.
import { bytes, compact, count, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Badge, Broker, Meter, Muted } from "../ui/basics.js";
import { concernsOf, toneOf } from "../ui/findings.js";
import { Card } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, minor, Table } from "../ui/table.js";

/** @type {(row: Api.Resource, amount: number) => string} */
const amountOf = ({ unit }, amount) => (unit === "bytes" ? bytes : count)(amount);

/** @param {Api.Resource} row */
const alarmOf = (row) => row.severity !== "info" && toneOf(row);

/** @param {Api.Resource} row Without a limit, its use. */
const fullness = ({ used, limit }) => used / (limit || 1);

/** @param {Api.Resource} row */
const holdersOf = (row) =>
  row.holders.map(({ holder, amount }) =>
    html`<div class="remark"><bdi>${holder}</bdi> <${Muted}>holds ${amountOf(row, amount)}<//></div>`);

/** @param {Api.Resource} row */
function trendOf(row) {
  const { unit, growth_per_second, left_ms } = row;
  return html`${growth_per_second !== null && html`<div>+${(unit === "bytes" ? bytes : compact)(growth_per_second * 60)}/min</div>`}
    ${left_ms !== null && html`<div class="toned ${alarmOf(row) || ""}">Full in ${duration(left_ms)}</div>`}`;
}

/** @param {Api.Resource} row */
const nameOf = (row) =>
  html`<div class="row">
      <span class="name">${row.resource}${row.path && ` ${row.path}`}</span>${alarmOf(row) && html`<${Badge} tone=${alarmOf(row)}>${row.severity}<//>`}
    </div>
    <div class="instead-of-minor">${holdersOf(row)[0]}</div>`;

/** @param {Api.Resource} row */
const usageOf = (row) =>
  html`<div>${amountOf(row, row.used)} <${Muted}>${row.limit === null ? "(no limit)" : `of ${amountOf(row, row.limit)}`}<//></div>
    ${row.limit !== null && html`<${Meter} share=${fullness(row)} tone=${alarmOf(row)} />`}
    <div class="instead-of-minor">${trendOf(row)}</div>`;

/** @type {import("../ui/table.js").Column<Api.Resource>[]} */
const COLUMNS = [
  column("Resource", nameOf, "wide"),
  column("Broker", ({ broker }) => html`<${Broker} id=${broker} />`),
  column("Use", usageOf),
  minor(column("Steady growth", trendOf)),
  minor(column("Largest parts", holdersOf, "wide")),
];

/** @param {Api.Resource[]} items Returns every problem and warning, and then the fullest broker of each other resource. */
function rowsOf(items) {
  const concerns = concernsOf(items);
  const fullest = items.toSorted((a, b) => fullness(b) - fullness(a));
  const others = new Set(items.map(({ resource }) => resource));
  for (const { resource } of concerns) others.delete(resource);
  return [...concerns, ...[...others].map((name) => fullest.find(({ resource }) => resource === name))];
}

/** @param {{broker?: number, note?: string}} props Without a broker, it covers the cluster. */
export const ResourceTable = ({ broker, note }) =>
  html`<${Card} title="Use and limits" note=${note}>
    <${Loaded} query=${useQuery("GET /cluster/resources", {}, { everyMs: 10000 })}>
      ${({ items }) =>
        html`<${Table} columns=${COLUMNS} rows=${rowsOf(items.filter((row) => row.broker === (broker ?? row.broker)))} empty="Unknown" />`}
    <//>
  <//>`;
