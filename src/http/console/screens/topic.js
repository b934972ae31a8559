// One topic and its tabs.
import { Plus, Scissors, Send, Trash2 } from "lucide";
import { mq } from "../lib/command.js";
import { bytes, count } from "../lib/format.js";
import { html } from "../lib/html.js";
import { usePages, useQuery } from "../lib/query.js";
import { HeatMap } from "../parts/heat_map.js";
import { IsrTimeline } from "../parts/isr.js";
import { Settings } from "../parts/settings.js";
import { Messages } from "../records/messages.js";
import { Produce } from "../records/produce.js";
import { DialogButton } from "../ui/dialog.js";
import { Findings } from "../ui/findings.js";
import { Card, Page, Stat, Stats, Tabs } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { Pager, Table, useSort } from "../ui/table.js";
import { GroupList } from "./groups.js";
import { Partition, partitionColumns } from "./partition.js";
import { ReassignButton } from "./reassignments.js";
import { AddPartitions, DeleteTopic, TrimTopic } from "./topic_actions.js";
import { retentionOf, TopicBadges, TopicHealth } from "./topics.js";

/** @typedef {{topic: Api.Topic}} Props */

/** @param {Props} props */
function Partitions({ topic }) {
  const pages = usePages("GET /topics/{topic}/partitions", { topic: topic.name, ...useSort(partitionColumns(topic.name, [])) });
  const add = html`<${DialogButton} icon=${Plus} dialog=${html`<${AddPartitions} topic=${topic} />`}>Add partitions<//>`;
  return html`
    <${Stats}>
      <${Stat} label="Partitions">${count(topic.partitions)}<//>
      <${Stat} label="Replication factor">${topic.replication_factor}<//>
      <${Stat} label="Minimum in sync">${count(topic.min_insync_replicas)}<//>
      <${Stat} label="Offsets" note="At most this many records">${count(topic.records)}<//>
      <${Stat} label="Size on the leaders" note=${Boolean(topic.tiered_bytes) && `${bytes(topic.tiered_bytes)} in tiered storage`}>
        ${bytes(topic.bytes)}
      <//>
      <${Stat} label="Retention">${retentionOf(topic)}<//>
    <//>
    <${Card} title="Partitions" actions=${html`<${ReassignButton} topic=${topic.name} />${add}`}>
      <${Loaded} query=${pages}>${({ items }) => html`<${Table} columns=${partitionColumns(topic.name, items)} rows=${items} />`}<//>
      <${Pager} pages=${pages} />
    <//>
    ${pages.data && html`<${IsrTimeline} topic=${topic.name} rows=${pages.data.items} />`}
  `;
}

/** @type {Record<string, {label: string, view: (props: Props) => unknown, command?: (name: string) => string}>} */
const TABS = {
  partitions: { label: "Partitions", view: Partitions, command: (name) => mq("topic describe", [name]) },
  messages: { label: "Messages", view: Messages },
  keys: { label: "Heat and keys", view: ({ topic }) => html`<${HeatMap} topic=${topic.name} />` },
  groups: { label: "Groups", view: ({ topic }) => html`<${Card}><${GroupList} fields=${{ topic: topic.name }} /><//>` },
  settings: {
    label: "Settings",
    view: ({ topic: { name, id } }) =>
      html`<${Settings} path="/topics/{topic}/settings" fields=${{ topic: name }} topicId=${id} options=${{ "--topic": name }} />`,
    command: (name) => mq("config list", [], { "--topic": name }),
  },
  explain: {
    label: "Explain",
    view: ({ topic: { name } }) =>
      html`<${Findings} route="GET /explain/topic/{topic}" fields=${{ topic: name }} command=${mq("explain topic", [name])} />`,
  },
};

/** @param {Props} props */
const Actions = ({ topic }) => html`
  <${DialogButton} kind="primary" icon=${Send} dialog=${html`<${Produce} topic=${topic.name} />`}>Produce<//>
  <div class="apart">
    <${DialogButton} kind="risky" icon=${Scissors} dialog=${html`<${TrimTopic} topic=${topic} />`}>Trim<//>
    <${DialogButton} kind="risky" icon=${Trash2} dialog=${html`<${DeleteTopic} topic=${topic} />`}>Delete<//>
  </div>
`;

/** @param {{name: string, tab: string}} props */
function TopicPage({ name, tab }) {
  const query = useQuery("GET /topics/{topic}", { topic: name });
  const { view, command } = TABS[tab];
  const topic = query.data;
  return html`<${Page} title=${name} parents=${[["Topics", ["topics"]]]} command=${command?.(name)}
    badges=${topic && html`<${TopicHealth} topic=${topic} /><${TopicBadges} topic=${topic} />`}
    actions=${topic && !topic.internal && html`<${Actions} topic=${topic} />`}>
    <${Tabs} base=${["topics", name]} tabs=${TABS} current=${tab} />
    <${Loaded} quiet query=${query}>${() => html`<${view} topic=${topic} />`}<//>
  <//>`;
}

/** @param {{path: string[]}} props */
export function Topic({ path: [name, tab, partition] }) {
  if (tab === "partitions" && partition) return html`<${Partition} key=${partition} topic=${name} partition=${Number(partition)} />`;
  return html`<${TopicPage} name=${name} tab=${Object.hasOwn(TABS, tab) ? tab : "partitions"} />`;
}
