// The brokers, the controller quorum, and the work that moves or stores their data.
import { Cloud, Puzzle, Scale } from "lucide";
import { mq } from "../lib/command.js";
import { bytes, count, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { usePages, useQuery } from "../lib/query.js";
import { DiskUse } from "../parts/disks.js";
import { IsrTimeline } from "../parts/isr.js";
import { Badge, Broker, Muted, Name, Status, Time } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Card, Page, Tabs } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, figure, List, minor, Pager, sortable, Table, useSort } from "../ui/table.js";
import { BrokerPage, BrokerState, outOfSyncOf } from "./broker.js";
import { partitionColumn } from "./partition.js";
import { ReassignButton, Reassignments } from "./reassignments.js";

const NAMED_PARTITIONS_MAX = 10000; // in one request

const troubleCount = (number) => html`<span class=${number ? "toned bad" : "muted"}>${count(number)}</span>`;

/** @type {import("../ui/table.js").Column<Api.Item<"GET /brokers">>[]} */
const BROKER_COLUMNS = [
  sortable(column("Broker", ({ id }) => html`<${Name} to=${["brokers", id]}>Broker ${id}<//>`), "id"),
  column("State", (broker) => html`<div class="row"><${BrokerState} broker=${broker} /></div>`),
  minor(column(
    "Address",
    ({ listeners, rack }) => html`${listeners?.map(({ host, port }) => `${host ?? ""}:${port}`).join(", ")} <${Muted}>${rack}<//>`,
    "wide",
  )),
  minor(column("Version", ({ version }) => version)),
  sortable(figure("Leads", "leads")),
  minor(sortable(figure("Replicas", "replicas"))),
  sortable(column("Out of sync", (broker) => troubleCount(outOfSyncOf(broker)), "number"), "replicas_out_of_sync"),
  minor(column("Disk", ({ disk }) => disk && html`<${DiskUse} ...${disk} />`)),
];

/** @type {import("../ui/table.js").Column<Api.Result<"GET /cluster/quorum">["members"][number]>[]} */
const QUORUM_COLUMNS = [
  column("Node", ({ node }) => html`<span class="name">Node ${node}</span>`),
  column("Role", ({ role }) => html`<${Badge} tone=${role === "leader" ? "info" : "plain"}>${role}<//>`),
  minor(column("Directory", ({ directory }) => html`<code class="muted">${directory}</code>`, "wide")),
  figure("Entries behind", "lag"),
  column("Last contact", ({ last_contact_ms }) => html`<${Time} ms=${last_contact_ms} />`, "number"),
];

function Quorum() {
  const query = useQuery("GET /cluster/quorum");
  return html`<${Card} title="Controller quorum"
    note=${query.data && `term ${query.data.term}, ${count(query.data.committed)} committed entries`}>
    <${Loaded} query=${query}>${({ members }) => html`<${Table} columns=${QUORUM_COLUMNS} rows=${members} />`}<//>
  <//>`;
}

function BrokerList() {
  const pages = usePages("GET /brokers", useSort(BROKER_COLUMNS));
  return html`
    <${Card}>
      <${Loaded} query=${pages}>
        ${({ items }) => html`<${Table} columns=${BROKER_COLUMNS} rows=${items} empty="No broker is registered" />`}
      <//>
      <${Pager} pages=${pages} />
    <//>
    <${Quorum} />
    ${pages.data && html`<${IsrTimeline} rows=${pages.data.items} />`}
  `;
}

/** @type {import("../ui/table.js").Column<Api.Item<"GET /tiers">>[]} */
const TIER_COLUMNS = [
  sortable(partitionColumn, "topic"),
  column("Leader", ({ leader }) => html`<${Broker} id=${leader} />`),
  column(
    "State",
    ({ state, problem }) => html`<${Status} tone=${problem || state === "offline" ? "bad" : "good"}>${state}<//> <${Muted}>${problem}<//>`,
    "wide",
  ),
  sortable(figure("In the store", "tiered_bytes", bytes)),
  sortable(figure("Local", "local_bytes", bytes)),
  sortable(figure("Waiting for upload", "lag_bytes", bytes)),
];

/** @type {import("../ui/table.js").Column<Api.Item<"GET /plugins">>[]} */
const PLUGIN_COLUMNS = [
  column("Plugin", ({ name, version }) => html`<span class="name">${name}</span> <${Muted}>${version}<//>`),
  column("Broker", ({ broker }) => html`<${Broker} id=${broker} />`),
  column("Provides", ({ provides }) => provides.join(", "), "wide"),
  column(
    "State",
    ({ state, last_error }) => html`<${Status} tone=${state === "ok" ? "good" : "bad"}>${state}<//> <${Muted}>${last_error}<//>`,
    "wide",
  ),
  figure("Calls", "calls"),
  figure("Failures", "failures"),
];

const listView = (route, columns, icon, title) => () =>
  html`<${Card}><${List} route=${route} columns=${columns} empty=${html`<${Empty} icon=${icon} title=${title} />`} /><//>`;

const TABS = {
  all: { label: "Brokers and quorum", command: "broker list", view: BrokerList },
  reassignments: { label: "Reassignments", command: "reassign status", view: Reassignments },
  tiers: { label: "Tiered storage", command: "tier status", view: listView("GET /tiers", TIER_COLUMNS, Cloud, "No topic is tiered") },
  plugins: { label: "Plugins", command: "plugin list", view: listView("GET /plugins", PLUGIN_COLUMNS, Puzzle, "No plugin is loaded") },
};

/** @typedef {Api.Result<"POST /leaders/elect">} Election */

/** @param {Election} election */
const showElection = ({ elected, failed }) =>
  html`<p><b>${counted(elected.length, "partition")} would get the preferred leader.</b></p>
    ${failed.length > 0 && html`<p>${failed.length} cannot: ${failed[0].message}</p>`}`;

/** @type {(election: Election) => Api.Arguments<"POST /leaders/elect"> | null} */
function pinElection({ elected }) {
  if (elected.length > NAMED_PARTITIONS_MAX) return { all: true };
  return elected.length ? { partitions: elected.map(({ topic, partition }) => ({ topic, partition })) } : null;
}

/** @param {Election} election */
const electionText = ({ elected, failed }) =>
  `Moved ${counted(elected.length, "leader")}.${failed.length ? ` ${count(failed.length)} did not move: ${failed[0].message}` : ""}`;

const ElectLeaders = () =>
  html`<${Action} title="Elect the preferred leaders" verb="Elect" route="POST /leaders/elect" fields=${{ all: true }}
    preview=${showElection} pin=${pinElection} command=${mq("leader elect", [], { "--all": true })} done=${electionText} />`;

/** @param {{path: string[]}} props */
export function Brokers({ path: [first = "all", tab] }) {
  if (!Object.hasOwn(TABS, first)) return html`<${BrokerPage} broker=${first} tab=${tab} />`;
  const elect = html`<${DialogButton} icon=${Scale} dialog=${html`<${ElectLeaders} />`}>Elect preferred leaders<//>`;
  return html`<${Page} title="Brokers" actions=${html`<${ReassignButton} />${elect}`} command=${mq(TABS[first].command)}>
    <${Tabs} base=${["brokers"]} tabs=${TABS} current=${first} />
    <${TABS[first].view} />
  <//>`;
}
