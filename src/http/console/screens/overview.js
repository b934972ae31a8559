// The first screen: the main figures, the findings of the whole cluster, traffic, disks and recent events.
import { isStale } from "../lib/api.js";
import { mq } from "../lib/command.js";
import { byteRate, compact, count, counted, duration, UNKNOWN } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { Disks, timeLeft, urgency, useDiskForecast } from "../parts/disks.js";
import { EventList } from "../parts/events.js";
import { SAMPLE_WINDOWS, Traffic, useSamples } from "../parts/traffic.js";
import { Badge } from "../ui/basics.js";
import { FindingsCard, unlisted, useFindings, withSymptomsFolded } from "../ui/findings.js";
import { Card, Page, Stat, Stats } from "../ui/layout.js";
import { WindowSwitch } from "../ui/window.js";
import { stateOf } from "./broker.js";

/** @param {{sweep: import("../lib/query.js").Query<Api.Result<"GET /explain">>}} props */
function Verdict({ sweep: { data, problem } }) {
  if (problem) return html`<${Badge} title=${problem.message}>Health unknown<//>`;
  if (!data) return null;
  // That the user may not see everything is no fault of the cluster.
  const seen = data.findings.filter(({ cause }) => cause !== "conditions-denied");
  const badges = Object.entries({ problem: "bad", warning: "warn" }).flatMap(([severity, tone]) => {
    const found = withSymptomsFolded(seen).filter((finding) => finding.severity === severity).length;
    return found ? [html`<${Badge} tone=${tone}>${unlisted(data) > 0 && "At least "}${counted(found, severity)}<//>`] : [];
  });
  if (data.silenced.length) badges.push(html`<${Badge}>${data.silenced.length} silenced<//>`);
  if (seen.length < data.findings.length) badges.push(html`<${Badge}>Health partly unknown<//>`);
  if (badges.length) return badges;
  return isStale() ? html`<${Badge}>Health unknown<//>` : html`<${Badge} tone="good">No problem found<//>`;
}

/** @param {{cluster?: Api.Result<"GET /cluster">}} props */
function BrokersOnline({ cluster }) {
  const states = useQuery("GET /brokers", { limit: 1000 }).data?.items.map(stateOf);
  if (!states) return html`<${Stat} label="Brokers online">${UNKNOWN}<//>`;
  const [down, unknown] = ["down", "unknown"].map((state) => states.filter((each) => each === state).length);
  const note = unknown ? `${unknown} unknown` : cluster?.controller != null && `Node ${cluster.controller} is the controller`;
  return html`<${Stat} label="Brokers online" tone=${down ? "bad" : unknown > 0 && "warn"} note=${!isStale() && note}>
    ${isStale() ? "Unknown" : `${states.length - down - unknown} of ${states.length}`}
  <//>`;
}

/** @param {Api.Result<"GET /cluster">} cluster Its count of topics leaves out the internal ones, and its count of partitions does not. */
const partitionsNote = ({ internal_topics, partitions }) =>
  internal_topics
    ? html`<div>and ${count(internal_topics)} internal</div><div>${counted(partitions, "partition")} in all</div>`
    : counted(partitions, "partition");

/**
 * @param {{cluster?: Api.Result<"GET /cluster">, now?: Api.SamplePoint, disks?: Api.DiskForecast[]}} props
 *   Each is missing while it loads, or if the user may not see it.
 */
function Figures({ cluster, now, disks }) {
  const soonest = disks?.toSorted((a, b) => (a.days_left ?? Infinity) - (b.days_left ?? Infinity) || 0)[0];
  return html`<${Stats}>
    <${BrokersOnline} cluster=${cluster} />
    <${Stat} label="Topics" note=${cluster && partitionsNote(cluster)}>${count(cluster?.topics)}<//>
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
  const sweep = useFindings("GET /explain");
  const samples = useSamples();
  const forecast = useDiskForecast();
  return html`<${Page} title="Overview" badges=${html`<${Verdict} sweep=${sweep} />`}
    actions=${html`<${WindowSwitch} choices=${SAMPLE_WINDOWS} />`} command=${mq("cluster health")}>
    <${Figures} cluster=${cluster} now=${samples.data?.points.at(-1)} disks=${forecast.data?.items} />
    <${FindingsCard} isSweep query=${sweep} command=${mq("explain")} />
    <${Traffic} samples=${samples} />
    <${Card} title="Recent events" actions=${html`<a class="more" href=${link(["events"])}>All events</a>`}><${EventList} limit=${8} /><//>
    <${Disks} forecast=${forecast} />
  <//>`;
}
