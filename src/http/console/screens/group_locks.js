// The records of a share group that were delivered and are not finished.
import { mq } from "../lib/command.js";
import { count, counted, seconds } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { Muted, Name } from "../ui/basics.js";
import { Card } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, figure, minor, Table } from "../ui/table.js";
import { partitionColumn } from "./partition.js";

const LOCKS_SHOWN = 20;

/** @type {import("../lib/format.js").Format} */
const span = (ms) => seconds(ms && ms / 1000);

/** @type {import("../ui/table.js").Column<Api.Result<"GET /groups/{group}/locks">["locks"][number]>[]} */
const LOCK_COLUMNS = [
  partitionColumn,
  column(
    "Offsets",
    ({ topic, partition, first_offset: offset, last_offset: last }) =>
      html`<a title="Show these records" href=${link(["topics", topic, "messages"], { partition, to: "offset", offset })}>
        ${count(offset)}${last !== offset && `–${count(last)}`}
      </a>`,
    "number",
  ),
  column("State", ({ state }) => state),
  minor(column(
    "Held by",
    ({ member, client_id }) => html`${client_id && html`<${Name} to=${["clients", client_id]} />`} <${Muted}>${member || "none"}<//>`,
    "wide",
  )),
  figure("Deliveries", "delivery_count"),
  minor(figure("Unfinished for", "open_ms", span)),
  minor(figure("Available in", "due_ms", span)),
];

/** @param {Api.Result<"GET /groups/{group}/locks">} result */
function showLocks({ locks, omitted, unavailable_brokers }) {
  const rest = omitted + Math.max(locks.length - LOCKS_SHOWN, 0);
  return html`<${Table} columns=${LOCK_COLUMNS} rows=${locks.slice(0, LOCKS_SHOWN)}
      empty=${unavailable_brokers.length ? "Unknown" : "No record is locked"} />
    ${rest > 0 && html`<p class="partial">Without ${counted(rest, "newer range")}.</p>`}`;
}

/** @param {{group: string}} props */
export function GroupLocks({ group }) {
  const query = useQuery("GET /groups/{group}/locks", { group });
  return html`<${Card} title="Locks" actions=${html`<${Muted}><code class="selectable">${mq("share locks", [group])}</code><//>`}>
    <${Loaded} query=${query}>${showLocks}<//>
  <//>`;
}
