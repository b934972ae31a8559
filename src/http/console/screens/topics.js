// The list of topics, and the creation of one.
import { Layers, Plus } from "lucide";
import { isStale } from "../lib/api.js";
import { assignments, mq } from "../lib/command.js";
import { missingUnit } from "../lib/durations.js";
import { bytes, count, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { go, link, setQuery, usePlace } from "../lib/router.js";
import { Badge, Muted, Name, Status } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Checkbox, Input, numberOf, pairsOf, Select, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, figure, FilterBox, List, minor, sortable, useFilter } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

function CreateTopic() {
  const [form, bind] = useForm({ name: "", partitions: "", replicas: "", retention: "", minIsr: "", policy: "", others: "" });
  const common = { "retention.ms": form.retention, "min.insync.replicas": form.minIsr, "cleanup.policy": form.policy };
  const settings = Object.fromEntries([...Object.entries(common).filter(([, value]) => value), ...pairsOf(form.others)]);
  const fields = { name: form.name, partitions: numberOf(form.partitions), replication_factor: numberOf(form.replicas), settings };
  const number = { type: "number", min: 1, placeholder: "default" };
  return html`<${Action} title="Create a topic" verb="Create" route="POST /topics" fields=${form.name ? fields : null}
    command=${mq("topic create", [form.name || "TOPIC"], { "-p": form.partitions, "-r": form.replicas, "-c": assignments(settings) })}
    mistake=${missingUnit(settings)} done="Created the topic ${form.name}." onDone=${() => go(link(["topics", form.name]))}>
    <${Input} wide label="Name" hint="Letters, digits, '.', '_' and '-'" ...${bind("name")} />
    <${Input} label="Partitions" ...${number} ...${bind("partitions")} />
    <${Input} label="Replication factor" ...${number} ...${bind("replicas")} />
    <${Input} label="Retention" placeholder="default, or such as 7d" ...${bind("retention")} />
    <${Input} label="Minimum in-sync replicas" ...${number} ...${bind("minIsr")} />
    <${Select} wide label="Cleanup policy" ...${bind("policy")}
      options=${{ "": "default", delete: "delete old records", compact: "keep the newest record of each key", "compact,delete": "both" }} />
    <${Input} wide label="Other settings" rows="2" hint="One KEY=VALUE on each line" ...${bind("others")} />
  <//>`;
}

/** @param {{topic: Fields}} props */
export function TopicHealth({ topic }) {
  if (isStale() || (topic.records === null && !topic.offline_partitions)) return html`<${Status} tone="plain">Unknown<//>`;
  const troubles = [
    [topic.offline_partitions, "bad", "offline"],
    [topic.under_min_isr_partitions, "bad", "below min ISR"],
    [topic.under_replicated_partitions, "warn", "under-replicated"],
  ];
  const [partitions, tone, text] = troubles.find(([partitions]) => partitions > 0) ?? [null, "good", "In sync"];
  return html`<${Status} tone=${tone}>${partitions} ${text}<//>`;
}

/** @param {{topic: Fields}} props */
export const TopicBadges = ({ topic }) =>
  Object.entries({ internal: topic.internal, compacted: topic.cleanup_policy?.includes("compact"), tiered: topic.tiered })
    .filter(([, applies]) => applies)
    .map(([name]) => html`<${Badge}>${name}<//>`);

/** @param {Fields} topic */
export function retentionOf({ cleanup_policy, retention_policy, retention_ms }) {
  if (cleanup_policy === "compact") return "by key";
  if (retention_policy) return "by policy";
  return retention_ms < 0 ? "forever" : duration(retention_ms);
}

/** @param {Fields} topic */
const tieredSizeOf = ({ tiered, tiered_bytes }) => (tiered || tiered_bytes !== 0 ? bytes(tiered_bytes) : html`<${Muted}>off<//>`);

/** @param {Fields} topic */
function lagOf({ lag, lag_group }) {
  if (lag_group == null) return lag === 0 ? html`<${Muted}>no group<//>` : null;
  return html`<a href=${link(["groups", lag_group])} title="The group ${lag_group} is furthest behind">${count(lag)}</a>`;
}

const COLUMNS = [
  sortable(column(
    "Topic",
    (topic) => html`<div class="row"><${Name} to=${["topics", topic.name]} /><${TopicBadges} topic=${topic} /></div>`,
    "wide",
  ), "name"),
  column("Replicas", (topic) => html`<${TopicHealth} topic=${topic} />`),
  minor(sortable(figure("Partitions", "partitions"))),
  minor(sortable(figure("Replication", "replication_factor"))),
  sortable(figure("Offsets", "records")),
  minor(sortable(figure("Local size", "bytes", bytes))),
  minor(sortable(column("Tiered size", tieredSizeOf, "number"), "tiered_bytes")),
  sortable(column("Lag", lagOf, "number"), "lag"),
  minor(column("Retention", retentionOf, "number")),
];

export function Topics() {
  const internal = usePlace().query.internal === "true";
  const actions = html`
    <${Checkbox} label="Internal topics" value=${internal} onChange=${(isOn) => setQuery({ internal: isOn || null })} />
    <${FilterBox} label="Filter topics" />
    <${DialogButton} kind="primary" icon=${Plus} dialog=${html`<${CreateTopic} />`}>Create topic<//>
  `;
  const empty = html`<${Empty} icon=${Layers} title="No topics"><p>None exists yet, or you may not describe any.</p><//>`;
  return html`<${Page} title="Topics" actions=${actions} command=${mq("topic list")}>
    <${Card}><${List} route="GET /topics" fields=${{ contains: useFilter(), internal, lag: true }} columns=${COLUMNS} empty=${empty} /><//>
  <//>`;
}
