// One broker and its tabs.
import { Pause, Play } from "lucide";
import { isStale } from "../lib/api.js";
import { mq } from "../lib/command.js";
import { bytes, count, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { EventList } from "../parts/events.js";
import { ResourceTable } from "../parts/resources.js";
import { Settings } from "../parts/settings.js";
import { SAMPLE_WINDOWS, Traffic, useSamples } from "../parts/traffic.js";
import { Badge, Status } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Findings } from "../ui/findings.js";
import { Card, Page, Stat, Stats, Tabs } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { WindowSwitch } from "../ui/window.js";
import { BrokerDisks } from "./broker_disks.js";

/** @typedef {{broker: Api.Broker}} Props */

const TONES = { online: "good", stopping: "warn", down: "bad", unknown: "plain" };

/** @param {Props["broker"]} broker The metadata calls a silent broker online until the controller fences it. */
export const stateOf = ({ state, answered }) => (isStale() || (state !== "down" && answered === false) ? "unknown" : state);

/** @param {Props["broker"]} broker */
export const outOfSyncOf = (broker) => (stateOf(broker) === "unknown" ? null : broker.replicas_out_of_sync);

/** @param {Props} props */
export const BrokerState = ({ broker }) =>
  html`<${Status} tone=${TONES[stateOf(broker)]}>${stateOf(broker)}<//>${broker.drained && html`<${Badge} tone="warn">drained<//>`}`;

/** @param {Props} props */
const Summary = ({ broker }) => html`
  <${Stats}>
    <${Stat} label="Leads" note="Preferred for ${count(broker.preferred_leads)}">${count(broker.leads)}<//>
    <${Stat} label="Replicas">${count(broker.replicas)}<//>
    <${Stat} label="Out of sync" tone=${Boolean(outOfSyncOf(broker)) && "bad"}>${count(outOfSyncOf(broker))}<//>
    <${Stat} label="Logs" note=${broker.disk?.directory.replaceAll(",", ", ")}>${bytes(broker.disk?.size)}<//>
    <${Stat} label="Free space" note=${broker.disk && `of ${bytes(broker.disk.total)}`}>${bytes(broker.disk?.free)}<//>
  <//>
  <${Findings} route="GET /explain/broker/{broker}" fields=${{ broker: broker.id }} command=${mq("explain broker", [broker.id])} />
  <${Card} title="Events"><${EventList} fields=${{ subject: `broker:${broker.id}` }} limit=${10} /><//>
`;

/** @param {Props} props */
const BrokerTraffic = ({ broker }) =>
  html`<div class="actions"><${WindowSwitch} choices=${SAMPLE_WINDOWS} /></div><${Traffic} samples=${useSamples(broker.id)} />`;

/** @param {Props} props */
const BrokerSettings = ({ broker: { id } }) =>
  html`<${Settings} path="/brokers/{broker}/settings" fields=${{ broker: id }} options=${{ "--broker": id }} />`;

/** @param {Props} props */
const BrokerResources = ({ broker }) => html`<${ResourceTable} broker=${broker.id} />`;

const TABS = {
  summary: { label: "Summary", view: Summary },
  traffic: { label: "Traffic", view: BrokerTraffic },
  disks: { label: "Disks", view: BrokerDisks },
  resources: { label: "Resources", view: BrokerResources },
  settings: { label: "Settings", view: BrokerSettings },
};

/** @param {Props} props */
const Drain = ({ broker: { id, leads } }) =>
  html`<${Action} title="Drain broker ${id}?" verb="Drain" route="POST /brokers/{broker}/drain" fields=${{ broker: id }}
    command=${mq("broker drain", [id])} done="Broker ${id} is handing over its partitions.">
    <p>It leads ${counted(leads, "partition")}. Other brokers take over those that they can, and it keeps its replicas.</p>
  <//>`;

/** @param {Props} props */
const Resume = ({ broker: { id } }) =>
  html`<${Action} title="Resume broker ${id}?" verb="Resume" route="POST /brokers/{broker}/resume" fields=${{ broker: id }}
    command=${mq("broker resume", [id])} done="Broker ${id} may lead again.">
    <p>It leads its preferred partitions again.</p>
  <//>`;

/** @param {Props} props */
const Actions = ({ broker }) =>
  broker.drained
    ? html`<${DialogButton} icon=${Play} dialog=${html`<${Resume} broker=${broker} />`}>Resume<//>`
    : html`<${DialogButton} icon=${Pause} dialog=${html`<${Drain} broker=${broker} />`}>Drain<//>`;

/** @param {{broker: string, tab: string}} props */
export function BrokerPage({ broker: id, tab }) {
  const query = useQuery("GET /brokers/{broker}", { broker: /** @type {any} */ (id) }); // the broker refuses what is no number
  const current = Object.hasOwn(TABS, tab) ? tab : "summary";
  const broker = query.data;
  return html`<${Page} title="Broker ${id}" parents=${[["Brokers", ["brokers"]]]} command=${mq("broker describe", [id])}
    badges=${broker && html`<${BrokerState} broker=${broker} />`} actions=${broker && html`<${Actions} broker=${broker} />`}>
    <${Tabs} base=${["brokers", id]} tabs=${TABS} current=${current} />
    <${Loaded} query=${query}>${() => html`<${TABS[current].view} broker=${broker} />`}<//>
  <//>`;
}
