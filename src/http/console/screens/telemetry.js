// The subscriptions to client metrics, and the metrics that one client has pushed.
import { Gauge, Pencil, Plus, Trash2 } from "lucide";
import { useState } from "preact/hooks";
import { assignments, mq } from "../lib/command.js";
import { missingUnit, withUnit } from "../lib/durations.js";
import { counted, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Muted, Status, Time } from "../ui/basics.js";
import { ChangedValues, previewOfSettings } from "../ui/changes.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, Select, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, figure, FilterBox, List, Table, tools, useFilter } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const PATH = "/telemetry/subscriptions/{subscription}";
const NEW_SETTINGS = { metrics: "*", "interval.ms": "30s", match: "" };

function Subscribe({ subscription = "", settings: initial = NEW_SETTINGS }) {
  const interval = withUnit("interval.ms", initial["interval.ms"] ?? "");
  const [{ name, ...settings }, bind] = useForm({ name: subscription, ...initial, "interval.ms": interval });
  return html`<${Action} title="Subscribe to client metrics" verb="Save" route="PUT ${PATH}"
    fields=${name ? { subscription: name, settings, is_new: !subscription } : null} preview=${subscription && previewOfSettings(settings)}
    done="Saved. Running clients notice it at the end of their interval."
    mistake=${missingUnit(settings)} command=${mq("config set", assignments(settings), { "--client-metrics": name || "NAME" })}>
    <${Input} label="Name" readOnly=${Boolean(subscription)} ...${bind("name")} />
    <${Input} label="Interval" hint="Such as 30s or 5min" ...${bind("interval.ms")} />
    <${Input} wide label="Metrics" hint="Prefixes such as org.apache.kafka.producer., or * for all" ...${bind("metrics")} />
    <${Input} wide label="Clients" placeholder="all" hint="Such as client_id=billing-.*" ...${bind("match")} />
  <//>`;
}

/** @param {Fields} [settings] */
const isGone = (settings) => settings && Object.keys(settings).length === 0;

/** @param {Api.Result<"DELETE /telemetry/subscriptions/{subscription}">} dryRun */
const showDeletion = ({ before }) =>
  isGone(before)
    ? html`<p>It no longer exists.</p>`
    : html`<${ChangedValues} rows=${Object.entries(before ?? {}).map(([name, now]) => ({ name, now, afterwards: null }))} />`;

const Unsubscribe = ({ subscription }) =>
  html`<${Action} destructive title="Delete the subscription ${subscription}?" verb="Delete" route="DELETE ${PATH}"
    fields=${{ subscription }} command=${mq("config unset", Object.keys(NEW_SETTINGS), { "--client-metrics": subscription })}
    preview=${showDeletion} pin=${({ before }) => (isGone(before) ? null : { subscription })} done="Deleted the subscription." />`;

const SUBSCRIPTION_COLUMNS = [
  column("Name", ({ subscription }) => html`<span class="name">${subscription}</span>`, "wide"),
  column("Metrics", ({ settings }) => settings.metrics || "none", "wide"),
  column("Clients", ({ settings }) => settings.match || "all", "wide"),
  column("Interval", ({ settings }) => duration(Number(settings["interval.ms"])), "number"),
  tools(
    (row) => html`<${DialogButton} kind="quiet" icon=${Pencil} label="Change the subscription" dialog=${html`<${Subscribe} ...${row} />`} />
      <${DialogButton} kind="quiet" icon=${Trash2} label="Delete the subscription" dialog=${html`<${Unsubscribe} ...${row} />`} />`,
  ),
];

export const Subscriptions = () =>
  html`<${Card} title="Subscriptions" note="Clients push the metrics that a subscription asks for."
    actions=${html`<${DialogButton} icon=${Plus} dialog=${html`<${Subscribe} />`}>Subscribe<//>`}>
    <${List} route="GET /telemetry/subscriptions" columns=${SUBSCRIPTION_COLUMNS}
      empty=${html`<${Empty} icon=${Gauge} title="No subscriptions" />`} />
  <//>`;

const METRIC_COLUMNS = [
  column("Metric", ({ name, attributes }) => html`${name} <${Muted}>${attributes}<//>`, "wide"),
  column("Kind", ({ kind }) => html`<${Muted}>${kind}<//>`),
  figure("Value", "value"),
];

/** @param {{instances: Fields[], more: boolean}} props */
function Instance({ instances, more }) {
  const [chosen, choose] = useState(instances[0].instance);
  const shown = instances.find(({ instance }) => instance === chosen) ?? instances[0];
  const filter = useFilter() ?? "";
  const labels = instances.map(({ instance, client_id, host }) => [instance, `${client_id} on ${host} (${instance})`]);
  return html`
    <div class="toolbar">
      <${Select} wide label="Instance" options=${Object.fromEntries(labels.toSorted())} value=${shown.instance} onChange=${choose}
        hint=${more && "Only the instances that pushed last are listed. Explain an address or an instance id to see another."} />
    </div>
    <div class="progress">
      <${Status} tone=${{ pushing: "good", silent: "warn", closed: "plain" }[shown.state]}>${shown.state}<//>
      <${Time} ms=${shown.pushed_ms} /><${Muted}>${shown.software}<//>
      ${shown.omitted_metrics > 0 && html`<span class="toned warn">${counted(shown.omitted_metrics, "value")} omitted</span>`}
    </div>
    <${Table} columns=${METRIC_COLUMNS} empty="No metric matches"
      rows=${shown.metrics.filter(({ name, attributes }) => `${name} ${attributes}`.includes(filter))} />
  `;
}

/** @param {{client: string}} props */
export function ClientMetrics({ client }) {
  const none = html`<${Empty} icon=${Gauge} title="No metrics"><p>A client pushes its metrics if a subscription matches it.</p><//>`;
  return html`<${Card} title="Metrics" note="as the client reports them" actions=${html`<${FilterBox} label="Filter metrics" />`}>
    <${Loaded} query=${useQuery("GET /telemetry/clients/{client}", { client })}>
      ${(result) => (result.instances.length ? html`<${Instance} ...${result} />` : none)}
    <//>
  <//>`;
}
