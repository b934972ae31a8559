// The timeline of leaders and in-sync replicas. The API has the changes and the present state; the bars follow from those.
import { History } from "lucide";
import { isStale } from "../lib/api.js";
import { counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { Muted, Time } from "../ui/basics.js";
import { Card, Legend } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, figure, List } from "../ui/table.js";
import { Timeline, TIMELINE_WINDOWS } from "../ui/timeline.js";
import { useWindow, WindowSwitch } from "../ui/window.js";
import { EventKind } from "./events.js";

/** @typedef {import("../ui/timeline.js").Lane} Lane */

const PARTITIONS_MAX = 8;
const isOfIsr = (change) => change.kind.startsWith("isr-");
const isAddition = (change) => change.kind === "isr-expanded" && change.reason === "reassigned";

/**
 * One bar for each period between two changes.
 * @param {Api.TimelineChange[]} changes oldest first
 * @param {(index: number) => string} kindBefore the state before a change; that of the index changes.length is the present one
 */
const barsOf = (changes, kindBefore) =>
  [...changes, null].map((change, index) => ({
    from: changes[index - 1]?.time_ms ?? -Infinity,
    to: change?.time_ms ?? Infinity,
    kind: kindBefore(index),
    text: changes[index - 1]?.summary ?? "",
  }));

/**
 * A broker is out of sync from the first of its departures until the last of its returns. A new replica has not failed before it joins.
 * @param {Api.TimelineChange[]} changes oldest first
 * @param {number} broker
 * @param {boolean} isOutNow
 */
function syncBars(changes, broker, isOutNow) {
  const own = changes.filter((change) => isOfIsr(change) && change.broker === broker && !isAddition(change));
  const isOut = (index) => (index === own.length ? isOutNow : own[index].kind === "isr-expanded" || own[index - 1]?.kind === "isr-shrunk");
  return barsOf(own, (index) => (isOut(index) ? "bad" : "in-sync"));
}

/** @type {(changes: Api.TimelineChange[], broker: number, row: Api.Partition) => Lane["bars"]} The lane of a new replica begins when it has caught up. */
function replicaBars(changes, broker, { in_sync, adding }) {
  if (adding.includes(broker) && !in_sync.includes(broker)) return [];
  const since = changes.findLast((change) => isAddition(change) && change.broker === broker)?.time_ms ?? -Infinity;
  const later = changes.filter(({ time_ms }) => time_ms >= since);
  return syncBars(later, broker, !in_sync.includes(broker)).map((bar) => ({ ...bar, from: Math.max(bar.from, since) }));
}

/** @type {(changes: Api.TimelineChange[], brokers: Api.Broker[]) => Lane[]} */
const brokerLanes = (changes, brokers) =>
  brokers.map(({ id, replicas_out_of_sync, replicas_adding }) => ({
    label: html`<a href=${link(["brokers", id])}>Broker ${id}</a>`,
    bars: syncBars(changes, id, replicas_out_of_sync > replicas_adding),
  }));

/** @type {(leader: number | null | undefined, broker: number) => string} The ISR of an offline partition keeps its last member. */
const roleUnder = (leader, broker) => ((leader ?? -1) < 0 ? "bad" : leader === broker ? "leader" : "");

/** @type {(changes: Api.TimelineChange[], row: Api.Partition) => Lane[]} */
function replicaLanes(changes, row) {
  const { partition, leader, replicas } = row;
  const own = changes.filter((change) => change.topics[0]?.partitions.includes(partition));
  if (!own.length) return [];
  const elections = own.filter((change) => !isOfIsr(change));
  const leaderBefore = (index) => (index === elections.length ? leader : elections[index].previous_leader);
  return replicas.map((broker, at) => ({
    startsBlock: at === 0,
    label: html`<b>${at === 0 && `Partition ${partition}`}</b><${Muted}>broker ${broker}<//>`,
    bars: [
      ...replicaBars(own, broker, row),
      ...barsOf(elections, (index) => roleUnder(leaderBefore(index), broker)).filter(({ kind }) => kind),
    ],
  }));
}

/** @type {import("../ui/table.js").Column<Api.TimelineChange>[]} */
const COLUMNS = [
  column("Time", ({ time_ms }) => html`<${Time} ms=${time_ms} />`),
  column("Change", ({ kind }) => html`<${EventKind} kind=${kind} />`),
  column("Why", ({ summary }) => summary, "wide"),
  figure("Partitions", "partition_count"),
];

/**
 * With a topic, it has a lane for each replica of the partitions that changed. Without, it has one for each broker.
 * @param {{topic?: string, partition?: number, rows: any[]}} props rows: the partitions or the brokers as they are now
 */
export function IsrTimeline({ topic, partition, rows }) {
  const fields = { topic, partition };
  const query = useQuery("GET /cluster/timeline", { ...fields, limit: 200 });
  const since = Date.now() - useWindow(TIMELINE_WINDOWS);
  const history = html`<${List} route="GET /cluster/timeline" fields=${fields} limit=${10} columns=${COLUMNS} empty="No changes" />`;
  const draw = ({ items }) => {
    if (isStale()) return html`<${Empty} icon=${History} title="The present leaders and ISRs are unknown" />${history}`;
    const changes = items.filter(({ time_ms }) => time_ms >= since).reverse();
    if (!changes.length) return html`<${Empty} icon=${History} title="No leader or ISR has changed in this time" />`;
    const blocks = topic ? rows.map((row) => replicaLanes(changes, row)).filter((lanes) => lanes.length) : [brokerLanes(changes, rows)];
    const more = blocks.length - PARTITIONS_MAX;
    return html`<${Timeline} lanes=${blocks.slice(0, PARTITIONS_MAX).flat()} />
      ${more > 0 && html`<p class="muted">${counted(more, "more partition")} changed. Each partition's page has its own timeline.</p>`}
      ${history}`;
  };
  const legend = topic
    ? { Leader: "leader", "In sync": "in-sync", "Out of sync or offline": "bad" }
    : { "All replicas in sync": "in-sync", "Some out of sync": "bad" };
  return html`<${Card} title="Leaders and ISRs"
    actions=${html`<${Legend} entries=${legend} /><${WindowSwitch} choices=${TIMELINE_WINDOWS} />`}>
    <${Loaded} quiet query=${query}>${draw}<//>
  <//>`;
}
