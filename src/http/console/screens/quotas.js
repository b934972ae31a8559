// The limits of users, client ids and addresses.
import { Gauge, Pencil, Plus, Trash2 } from "lucide";
import { mq } from "../lib/command.js";
import { byteRate, count, rate } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Muted } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, Select, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, List, tools } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const QUOTAS = {
  producer_byte_rate: { unit: "Bytes per second", format: byteRate },
  consumer_byte_rate: { unit: "Bytes per second", format: byteRate },
  request_percentage: { unit: "100 is one thread", format: (value) => `${count(value)} %` },
  controller_mutation_rate: { unit: "Partitions created or deleted per second", format: rate },
  connection_creation_rate: { unit: "Connections per second", format: rate },
};
const PARTS = { user: "User", client_id: "Client id", ip: "IP address" };
const DEFAULT = "<default>"; // as Kafka's tools write it

/** @param {Fields} entity A part that is null stands for the default. */
const entityFields = (entity) =>
  Object.fromEntries(Object.entries(entity).map(([part, name]) => (name === null ? [`default_${part}`, true] : [part, name])));

/** @param {Fields} entity */
const entityOptions = (entity) =>
  Object.fromEntries(Object.entries(entityFields(entity)).map(([field, value]) => [`--${field.replaceAll("_", "-")}`, value]));

/** @param {{entity: Fields}} props */
const Entity = ({ entity }) =>
  Object.keys(PARTS)
    .filter((part) => part in entity)
    .map((part) => html`<${Muted}>${PARTS[part]}<//> <span class="name">${entity[part] ?? DEFAULT}</span> `);

/** @param {{row?: Fields}} props Without a row, the form asks whose quota it is. */
function SetQuota({ row }) {
  const [form, bind] = useForm({ user: "", client_id: "", ip: "", quota: row?.quota ?? "producer_byte_rate", value: row?.value ?? "" });
  const typed = Object.keys(PARTS).filter((part) => form[part]);
  const entity = row?.entity ?? Object.fromEntries(typed.map((part) => [part, form[part] === DEFAULT ? null : form[part]]));
  const isComplete = Object.keys(entity).length > 0 && form.value !== "";
  return html`<${Action} title="Set a quota" verb="Set" route="PATCH /quotas" done="Set the quota."
    fields=${isComplete ? { ...entityFields(entity), values: { [form.quota]: Number(form.value) } } : null}
    command=${mq("quota set", [`${form.quota}=${form.value}`], entityOptions(entity))}>
    ${
      row
        ? html`<p><${Entity} entity=${entity} /></p>`
        : html`<p class="muted">Name a user, a client id, both, or an IP address. ${DEFAULT} stands for each one that has no
            quota of its own.</p>
          ${Object.entries(PARTS).map(([part, label]) =>
            html`<${Input} wide=${part === "ip"} label=${label} ...${bind(/** @type {any} */ (part))} />`)}`
    }
    <${Select} label="Quota" options=${Object.keys(QUOTAS)} ...${bind("quota")} />
    <${Input} label="Limit on each broker" type="number" min="0" step="any" hint=${QUOTAS[form.quota].unit} ...${bind("value")} />
  <//>`;
}

/** @param {{row: Fields}} props */
const DeleteQuota = ({ row: { entity, quota } }) =>
  html`<${Action} destructive title="Delete this quota?" verb="Delete" route="DELETE /quotas"
    fields=${{ ...entityFields(entity), quotas: [quota] }}
    command=${mq("quota delete", [quota], entityOptions(entity))} done="Deleted the quota.">
    <p><${Entity} entity=${entity} /> <code>${quota}</code></p>
  <//>`;

const COLUMNS = [
  column("Applies to", ({ entity }) => html`<${Entity} entity=${entity} />`, "wide"),
  column("Quota", ({ quota }) => html`<code>${quota}</code>`),
  column("Limit on each broker", ({ quota, value }) => QUOTAS[quota].format(value), "number"),
  tools(
    (row) => html`
      <${DialogButton} kind="quiet" icon=${Pencil} label="Change the quota" dialog=${html`<${SetQuota} row=${row} />`} />
      <${DialogButton} kind="quiet" icon=${Trash2} label="Delete the quota" dialog=${html`<${DeleteQuota} row=${row} />`} />
    `,
  ),
];

export function Quotas() {
  const set = html`<${DialogButton} kind="primary" icon=${Plus} dialog=${html`<${SetQuota} />`}>Set quota<//>`;
  const empty = html`<${Empty} icon=${Gauge} title="No quotas"><p>No client is throttled.</p><//>`;
  return html`<${Page} title="Quotas" actions=${set} command=${mq("quota list")}>
    <${Card}><${List} route="GET /quotas" columns=${COLUMNS} empty=${empty} /><//>
  <//>`;
}
