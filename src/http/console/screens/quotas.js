// The limits of users, client ids and addresses.
import { Gauge, Pencil, Plus, Trash2 } from "lucide";
import { exactName, mq, withBroker } from "../lib/command.js";
import { count, exactBytes, parseSize } from "../lib/format.js";
import { html } from "../lib/html.js";
import { RecentChanges } from "../parts/undo.js";
import { Muted } from "../ui/basics.js";
import { ChangedValues, offerUndo } from "../ui/changes.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, Select, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, List, tools } from "../ui/table.js";

/** @type {(value: number) => string} */
const rate = (value) => `${count(value)}/s`;
const BYTE_RATE = { unit: "Bytes per second, such as 10M", takes: "a size such as 512k, 50MB or 1.5G", format: (value) => `${exactBytes(value)}/s` };

/** @type {Record<string, {unit: string, takes?: string, format: (value: number) => string}>} */
const QUOTAS = {
  producer_byte_rate: BYTE_RATE,
  consumer_byte_rate: BYTE_RATE,
  request_percentage: { unit: "100 is one thread", format: (value) => `${count(value)} %` },
  controller_mutation_rate: { unit: "Partitions created or deleted per second", format: rate },
  connection_creation_rate: { unit: "Connections per second", format: rate },
};
const PARTS = { user: "User", client_id: "Client id", ip: "IP address" };
const DEFAULT = "<default>"; // as Kafka's tools write it

/** @param {Api.QuotaEntity} entity A part that is null stands for the default. */
const entityFields = (entity) =>
  Object.fromEntries(Object.entries(entity).map(([part, name]) => (name === null ? [`default_${part}`, true] : [part, name])));

/** @param {Api.QuotaEntity} entity */
const entityOptions = (entity) =>
  Object.fromEntries(Object.entries(entityFields(entity)).map(([field, value]) => [`--${field.replaceAll("_", "-")}`, value]));

/** @param {{entity: Api.QuotaEntity}} props */
const Entity = ({ entity }) =>
  Object.keys(PARTS)
    .filter((part) => part in entity)
    .map((part) => html`<${Muted}>${PARTS[part]}<//> <span class="name">${exactName(entity[part] ?? DEFAULT)}</span> `);

/** @type {(quota: string, text: string) => number | null} As the command reads it. */
function limitOf(quota, text) {
  const number = text.replace(/\/s$/, "").trim();
  if (number && Number.isFinite(Number(number))) return Number(number);
  return quota.endsWith("_byte_rate") ? parseSize(text) : null;
}

/** @type {(quota: string, value: number | null) => string} */
const limitText = (quota, value) => (value === null ? "no limit" : QUOTAS[quota].format(value));

/**
 * @param {{entity: Api.QuotaEntity, values: Record<string, number | null> | null}} props
 *   A quota that is null is deleted. The other props are those of an Action.
 */
function QuotaAction({ entity, values, ...rest }) {
  /** @param {Api.Result<"PATCH /quotas">} dryRun */
  const preview = ({ before }) =>
    html`<${ChangedValues} rows=${Object.entries(values ?? {}).map(([name, value]) => (
      { name, now: before && limitText(name, before[name]), afterwards: limitText(name, value) }))} />`;
  return html`<${Action} route="PATCH /quotas" fields=${values && { ...entityFields(entity), values }} preview=${preview} ...${rest} />`;
}

/** @param {{row?: Api.Quota}} props Without a row, the form asks whose quota it is. Another kind of quota replaces that of the row. */
function SetQuota({ row }) {
  const [form, bind] = useForm({ user: "", client_id: "", ip: "", quota: row?.quota ?? "producer_byte_rate", value: String(row?.value ?? "") });
  const typed = Object.keys(PARTS).filter((part) => form[part]);
  const entity = row?.entity ?? Object.fromEntries(typed.map((part) => [part, form[part] === DEFAULT ? null : form[part]]));
  const limit = limitOf(form.quota, form.value);
  const replaced = row && row.quota !== form.quota && row.quota;
  const values = Object.keys(entity).length > 0 && limit !== null ? { ...(replaced && { [replaced]: null }), [form.quota]: limit } : null;
  const commands = [
    mq("quota set", [`${form.quota}=${form.value}`], entityOptions(entity)),
    ...(replaced ? [mq("quota delete", [replaced], entityOptions(entity))] : []),
  ];
  return html`<${QuotaAction} title="Set a quota" verb="Set" done="Set the quota." entity=${entity} values=${values}
    mistake=${form.value && limit === null && `${form.quota} takes ${QUOTAS[form.quota].takes ?? "a number"}.`} command=${commands.join(" && ")}>
    ${
      row
        ? html`<p><${Entity} entity=${entity} /></p>`
        : html`<p class="muted">Name a user, a client id, both, or an IP address. ${DEFAULT} stands for each one that has no
            quota of its own.</p>
          ${Object.entries(PARTS).map(([part, label]) =>
            html`<${Input} wide=${part === "ip"} label=${label} ...${bind(/** @type {any} */ (part))} />`)}`
    }
    <${Select} label="Quota" options=${Object.keys(QUOTAS)} ...${bind("quota")} />
    <${Input} label="Limit on each broker" hint=${QUOTAS[form.quota].unit} ...${bind("value")} />
  <//>`;
}

/** @param {{event: Api.Event}} props */
function UndoQuotas({ event: { changes: [{ values }], undo } }) {
  const query = new URLSearchParams(values[0].from_detail);
  const entity = Object.fromEntries([...query].map(([part, name]) => (part in PARTS ? [part, name] : [part.replace("default_", ""), null])));
  return html`<${QuotaAction} title="Take this change of quotas back?" verb="Take back" done="Took the change back." entity=${entity}
    values=${Object.fromEntries(values.map(({ name, from }) => [name, from === null ? null : Number(from)]))}
    command=${withBroker(undo ?? "")}>
    <p><${Entity} entity=${entity} /></p>
  <//>`;
}

// A request changes one entity. The events of mq 0.9.0 have no details.
offerUndo("quota-changed", (event) =>
  event.changes.length === 1 && event.changes[0].values[0]?.from_detail ? html`<${UndoQuotas} event=${event} />` : null);

/** @param {{row: Api.Quota}} props */
const DeleteQuota = ({ row: { entity, quota } }) =>
  html`<${QuotaAction} destructive title="Delete this quota?" verb="Delete" entity=${entity} values=${{ [quota]: null }}
    command=${mq("quota delete", [quota], entityOptions(entity))} done="Deleted the quota.">
    <p><${Entity} entity=${entity} /></p>
  <//>`;

/** @type {import("../ui/table.js").Column<Api.Quota>[]} */
const COLUMNS = [
  column("Applies to", ({ entity }) => html`<${Entity} entity=${entity} />`, "wide"),
  column("Quota", ({ quota }) => html`<code>${quota.split(/(?<=_)/).map((word) => html`${word}<wbr />`)}</code>`, "wide"),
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
    <${RecentChanges} fields=${{ kind: ["quota-changed"] }} />
  <//>`;
}
