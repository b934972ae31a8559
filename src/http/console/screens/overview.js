// The first screen: health, traffic, disks and recent events.
import { mq } from "../lib/command.js";
import { byteRate, compact, count, counted, duration, UNKNOWN } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { Disks, timeLeft, urgency, useDiskForecast } from "../parts/disks.js";
import { EventList } from "../parts/events.js";
import { SAMPLE_WINDOWS, Traffic, useSamples } from "../parts/traffic.js";
import { Badge, Muted } from "../ui/basics.js";
import { Card, Page, Stat, Stats } from "../ui/layout.js";
import { Notice } from "../ui/states.js";
import { WindowSwitch } from "../ui/window.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

/** @param {Fields[]} partitions Links to the first few. */
const partitionLinks = (partitions) =>
  partitions.slice(0, 4).map(({ name }) => {
    const [, topic, partition] = name.match(/^(.*)-(\d+)$/s) ?? [];
    return html`<a href=${link(["topics", topic, "partitions", partition])}>${name}</a>`;
  });

/** @param {Fields} condition */
function conditionLine({ level, summary, items, total }) {
  const examples = items.slice(0, 2).join("; ") + (total > 2 ? `; and ${total - 2} more` : "");
  return html`<b>${level === "problem" ? "Problem" : "Warning"}:</b> ${summary} ${examples && html`<${Muted}>(${examples})<//>`}`;
}

/** @param {{health: Fields}} props */
function Problems({ health }) {
  const { brokers_down, offline, under_replicated, conditions } = health;
  const lines = [
    ...brokers_down.map((id) => html`<b>Broker ${id} is down.</b><a href=${link(["brokers", id])}>See why</a>`),
    offline > 0 && html`${counted(offline, "partition")} without a leader:${partitionLinks(health.offline_partitions)}`,
    under_replicated > 0 &&
      html`${counted(under_replicated, "partition")} with a replica out of sync:${partitionLinks(health.under_replicated_partitions)}`,
    ...conditions.map(conditionLine),
  ].filter(Boolean);
  return lines.length > 0 && html`<${Notice} tone=${health.healthy ? "warn" : "bad"}>${lines.map((line) => html`<p>${line}</p>`)}<//>`;
}

/** @param {{cluster?: Fields, now?: Fields, disks?: Fields[]}} props Each is missing while it loads, or if the user may not see it. */
function Figures({ cluster, now, disks }) {
  const soonest = disks?.toSorted((a, b) => (a.days_left ?? Infinity) - (b.days_left ?? Infinity) || 0)[0];
  return html`<${Stats}>
    <${Stat} label="Brokers online" tone=${cluster?.brokers_down > 0 && "bad"}
      note=${cluster?.controller != null && `Node ${cluster.controller} is the controller`}>
      ${cluster ? `${cluster.brokers} of ${cluster.brokers + cluster.brokers_down}` : UNKNOWN}
    <//>
    <${Stat} label="Topics" note=${cluster && counted(cluster.partitions, "partition")}>${count(cluster?.topics)}<//>
    <${Stat} label="Produced" note=${now && `${compact(now.records_in_per_second)} records/s`}>${byteRate(now?.bytes_in_per_second)}<//>
    <${Stat} label="Consumed" note=${now && `${compact(now.fetches_per_second)} fetches/s`}>${byteRate(now?.bytes_out_per_second)}<//>
    <${Stat} label="Produce p99" note=${now?.produce_p50_ms != null && `p50 ${duration(now.produce_p50_ms)}`}>
      ${duration(now?.produce_p99_ms)}
    <//>
    <${Stat} label="Disk left" tone=${soonest && urgency(soonest.days_left)}
      note=${soonest?.days_left != null && `on broker ${soonest.broker}`}>
      ${soonest ? timeLeft(soonest.days_left) : UNKNOWN}
    <//>
  <//>`;
}

export function Overview() {
  const cluster = useQuery("GET /cluster").data;
  const { data: health, problem } = useQuery("GET /health");
  const samples = useSamples();
  const forecast = useDiskForecast();
  const badge = problem
    ? html`<${Badge} title=${problem.message}>Health unknown<//>`
    : health && html`<${Badge} tone=${health.healthy ? "good" : "bad"}>${health.healthy ? "Healthy" : "Unhealthy"}<//>`;
  return html`<${Page} title="Overview" badges=${badge} actions=${html`<${WindowSwitch} choices=${SAMPLE_WINDOWS} />`}
    command=${mq("cluster health")}>
    ${health && html`<${Problems} health=${health} />`}
    <${Figures} cluster=${cluster} now=${samples.data?.points.at(-1)} disks=${forecast.data?.items} />
    <${Traffic} samples=${samples} />
    <${Card} title="Recent events" actions=${html`<a class="more" href=${link(["events"])}>All events</a>`}><${EventList} limit=${8} /><//>
    <${Disks} forecast=${forecast} />
  <//>`;
}
