// One partition: its replicas, segments, keys and history.
import { ScrollText } from "lucide";
import { isStale } from "../lib/api.js";
import { mq } from "../lib/command.js";
import { bytes, count } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { IsrTimeline } from "../parts/isr.js";
import { Segments } from "../parts/segments.js";
import { Badge, Broker, Icon, Meter, Name } from "../ui/basics.js";
import { Findings } from "../ui/findings.js";
import { Page, Stat, Stats } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, figure, minor, sortable } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

export const partitionColumn = column(
  "Partition",
  ({ topic, partition }) => html`<${Name} to=${["topics", topic, "partitions", partition]}>${topic}:${partition}<//>`,
  "wide",
);

/** @param {Fields} row Its leader has not confirmed what the metadata says. */
const isUnknown = ({ leader, end }) => isStale() || (leader !== null && end === null);

/** @param {Fields} row */
function leaderOf(row) {
  if (isUnknown(row)) return html`<${Badge} title="Last known: ${row.leader ?? "none"}">unknown<//>`;
  return row.leader === null ? html`<${Badge} tone="bad">offline<//>` : html`<${Broker} id=${row.leader} />`;
}

/** @param {Fields} row A partition or a reassignment. */
export function replicasOf(row) {
  const { replicas, in_sync, adding, removing } = row;
  /** @param {number} id */
  function stateOf(id) {
    if (isUnknown(row)) return ["unknown", "state unknown"];
    if (adding.includes(id)) return ["info", "being added"];
    if (removing.includes(id)) return ["warn", "being removed"];
    return in_sync.includes(id) ? [undefined, "in sync"] : ["bad", "out of sync"];
  }
  return replicas.map((id) => {
    const [tone, state] = stateOf(id);
    return html`<${Broker} id=${id} tone=${tone} title="Broker ${id}: ${state}" />`;
  });
}

/**
 * @param {string} topic
 * @param {Fields[]} rows
 */
export function partitionColumns(topic, rows) {
  const most = Math.max(1, ...rows.map(({ records }) => records));
  return [
    sortable(column(
      "Partition",
      ({ partition }) => html`<${Name} to=${["topics", topic, "partitions", partition]}>${topic}:${partition}<//>`,
      "wide",
    ), "partition"),
    sortable(column("Leader", leaderOf), "leader"),
    column("Replicas", replicasOf),
    minor(figure("Epoch", "epoch")),
    minor(sortable(figure("Start", "start"))),
    minor(sortable(figure("End", "end"))),
    minor(sortable(column("Offsets", ({ records }) => html`${count(records)} <${Meter} share=${records / most} />`, "number"), "records")),
    sortable(figure("Size", "bytes", bytes)),
  ];
}

/** @param {{topic: string, partition: number}} props */
export function Partition({ topic, partition }) {
  const fields = { topic, partition };
  const query = useQuery("GET /topics/{topic}/partitions/{partition}", fields);
  const browse = html`<a class="button" href=${link(["topics", topic, "messages"], { partition })}>
    <${Icon} shape=${ScrollText} />Messages
  </a>`;
  return html`<${Page} title="Partition ${partition}" parents=${[
    ["Topics", ["topics"]],
    [topic, ["topics", topic]],
  ]} actions=${browse}>
    <${Loaded} query=${query}>
      ${(row) => html`
        <${Stats}>
          <${Stat} label="Leader" tone=${row.leader === null && "bad"} note="Epoch ${row.epoch}">
            ${isUnknown(row) ? "Unknown" : row.leader === null ? "None" : `Broker ${row.leader}`}
          <//>
          <${Stat} label="In sync" tone=${row.in_sync.length < row.replicas.length && "warn"} note=${replicasOf(row)}>
            ${isUnknown(row) ? "Unknown" : `${row.in_sync.length} of ${row.replicas.length}`}
          <//>
          <${Stat} label="Start offset">${count(row.start)}<//>
          <${Stat} label="End offset" note="Last stable ${count(row.last_stable)}">${count(row.end)}<//>
          <${Stat} label="Size on the leader">${bytes(row.bytes)}<//>
        <//>
        <${Findings} route="GET /explain/partition/{topic}/{partition}" fields=${fields}
          command=${mq("explain partition", [`${topic}:${partition}`])} />
        <${Segments} ...${fields} />
        <${IsrTimeline} ...${fields} rows=${[row]} />
      `}
    <//>
  <//>`;
}
