// The settings of a topic or a broker, with the source of each value.
import { Lock, Pencil, Undo2 } from "lucide";
import { useRef } from "preact/hooks";
import { mq, withBroker } from "../lib/command.js";
import { isDuration, missingUnit, withUnit } from "../lib/durations.js";
import { duration, exactBytes } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { setQuery, usePlace } from "../lib/router.js";
import { Badge, Button, Muted, withBreaks } from "../ui/basics.js";
import { ChangedValues, offerUndo, previewOfSettings } from "../ui/changes.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, Switch, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Notice } from "../ui/states.js";
import { column, FilterBox, List, minor, Table, tools, useFilter } from "../ui/table.js";
import { RecentChanges } from "./undo.js";

/** @typedef {import("../lib/api.js").Fields} Fields */
/**
 * @typedef {object} Owner
 * @property {string} path of its settings
 * @property {Fields} fields
 * @property {Fields} options for `mq config`
 * @property {string} [topicId]
 */

const LARGEST_VALUES = ["2147483647", "9223372036854775807"];

/** @param {Api.Setting} setting The documentation explains a special value as in "-2: the value of retention.ms; -1: no time limit." */
function documentedMeaning({ value, documentation }) {
  if (!/^(0|-\d+)$/.test(value ?? "")) return null;
  return documentation?.match(new RegExp(`(?:^| )${value}(?:(?: or [a-z ]+)?:| for) (.+?)(?:[;,]|\\.(?: |$))`))?.[1];
}

/** @param {Api.Setting} setting A large time or size in a readable unit. */
function inUnits({ key, value }) {
  const number = Number(value);
  if (!(number >= 1000 && Number.isSafeInteger(number))) return null;
  return key.endsWith(".ms") ? duration(number) : key.includes("bytes") ? exactBytes(number) : null;
}

/** @param {Api.Setting} setting */
function valueOf(setting) {
  if (!setting.value) return html`<${Muted}>${setting.secret ? "secret" : "empty"}<//>`;
  const readable = documentedMeaning(setting) ?? inUnits(setting) ?? (LARGEST_VALUES.includes(setting.value) && "no limit");
  return html`<code>${setting.value}</code> ${readable && html`<${Muted}>(${readable})<//>`}`;
}

/** @param {Api.Setting} setting */
const defaultOf = (setting) =>
  setting.source !== "default" && setting.default && html`<${Muted}>${valueOf({ ...setting, value: setting.default })}<//>`;

/** @param {Pick<Api.SettingLayer, "source" | "where">} layer */
const sourceOf = ({ source, where }) =>
  html`${source === "default" ? html`<${Muted}>default<//>` : html`<${Badge} tone="info">${source}<//>`} <${Muted}>${where}<//>`;

const LAYER_COLUMNS = [
  column("Layer", sourceOf),
  column("Setting", ({ key }) => html`<code>${key}</code>`),
  column("Value", valueOf, "wide"),
];

/** @param {{owner: Owner, setting: Api.Setting}} props The setting is as it was when the dialog opened, so this asks again. */
function Layers({ owner, setting }) {
  const route = /** @type {"GET /cluster/settings"} */ (`GET ${owner.path}`);
  const found = useQuery(route, { ...owner.fields, contains: setting.key }).data?.items;
  const { layers, documentation } = found?.find(({ key }) => key === setting.key) ?? setting;
  const rows = layers.map((layer) => ({ ...layer, documentation }));
  return rows.length > 0 && html`<div class="preview wide"><${Table} columns=${LAYER_COLUMNS} rows=${rows} /></div>`;
}

/** @param {{owner: Owner, setting: Api.Setting}} props */
function Change({ owner, setting }) {
  const { key } = setting;
  const [{ value }, bind] = useForm({ value: withUnit(key, setting.value ?? "") });
  const hint = isDuration(key) ? "A time with a unit, such as 30s or 7d" : setting.allowed;
  return html`<${Action} title="Change ${key}" verb="Change" route="PATCH ${owner.path}" done="Changed ${key}."
    preview=${!setting.secret && previewOfSettings({ [key]: value })}
    fields=${{ ...owner.fields, topic_id: owner.topicId, settings: { [key]: value } }} mistake=${missingUnit({ [key]: value })}
    command=${mq("config set", [`${key}=${setting.secret ? "VALUE" : value}`], owner.options)}>
    <p>${setting.documentation}</p>
    <${Input} wide label="Value" type=${setting.secret ? "password" : "text"} hint=${hint} ...${bind("value")} />
    <${Layers} owner=${owner} setting=${setting} />
  <//>`;
}

/** @param {{owner: Owner, setting: Api.Setting}} props */
const Unset = ({ owner, setting }) =>
  html`<${Action} title="Unset ${setting.key}?" verb="Unset" route="PATCH ${owner.path}" done="Unset ${setting.key}."
    fields=${{ ...owner.fields, topic_id: owner.topicId, settings: { [setting.key]: null } }} preview=${previewOfSettings({ [setting.key]: null })}
    command=${mq("config unset", [setting.key], owner.options)}>
    <p>The value of the next layer applies then.</p>
    <${Layers} owner=${owner} setting=${setting} />
  <//>`;

/** @param {string} subject of an event. Returns null if the API has no route for its settings. */
function ownerOf(subject) {
  if (subject === "cluster") return { path: "/cluster/settings", fields: {} };
  const [, kind, name] = subject.match(/^(topic|broker|group):(.+)$/s) ?? [];
  return kind ? { path: `/${kind}s/{${kind}}/settings`, fields: { [kind]: name } } : null;
}

/**
 * A later topic of the same name must not get the settings of an event. The id is null until the brokers that answer have ruled that out.
 * @type {(event: Api.Event, topic?: string) => {id?: string | null, mistake?: string, warning?: string}}
 */
function useTopicOf(event, topic) {
  const found = useQuery(topic ? "GET /topics/{topic}" : null, { topic: topic ?? "" }, { everyMs: 0 });
  const id = (useRef(found.data?.id).current ??= found.data?.id);
  const deletions = useQuery(id ? "GET /events" : null, { topic, kind: ["topic-deleted"], since_ms: event.time_ms, limit: 100 }, { everyMs: 0 });
  if (!topic) return {};
  const first = deletions.data?.items.at(-1);
  const isRestored = !deletions.data?.next && first?.changes[0]?.values.some(({ name, from }) => name === "id" && from === id);
  if (first && !isRestored) return { id: null, mistake: "The topic was deleted after this change. Another one has its name now." };
  const [silent] = deletions.data?.unavailable_brokers ?? [];
  if (silent !== undefined) return { id, warning: `Broker ${silent} does not answer, so it is unknown whether this is still the same topic.` };
  return { id: deletions.data ? id : null, mistake: (found.problem ?? deletions.problem)?.message };
}

/** @param {{event: Api.Event, path: string, fields: Fields}} props */
function UndoSettings({ event, path, fields }) {
  const [{ subject, values }] = event.changes;
  /** @param {Api.Result<"PATCH /cluster/settings">} dryRun */
  const preview = ({ before }) =>
    html`<${ChangedValues} rows=${values.map(({ name, from }) => ({ name, now: before?.[name], afterwards: from }))} />
      ${before && values.some(({ name, to }) => before[name] !== to) &&
        html`<${Notice}>A later change has replaced these values. This overwrites it.<//>`}`;
  const { id, mistake, warning } = useTopicOf(event, fields.topic);
  const settings = Object.fromEntries(values.map(({ name, from }) => [name, from]));
  return html`<${Action} title="Take back the change of ${subject.replace(":", " ")}?" verb="Take back" route="PATCH ${path}"
    fields=${id === null ? null : { ...fields, topic_id: id, settings }} mistake=${mistake}
    preview=${preview} command=${withBroker(event.undo ?? "")} done="Took the change back.">
    ${event.undo_note && html`<p>${event.undo_note}</p>`}
    ${warning && html`<div class="wide"><${Notice}>${warning}<//></div>`}
  <//>`;
}

offerUndo("config-changed", (event) => {
  const owner = event.changes.length === 1 && ownerOf(event.changes[0].subject);
  return owner && html`<${UndoSettings} event=${event} ...${owner} />`;
});

/** @param {Owner} owner */
const columnsOf = (owner) => [
  column("Setting", ({ key, documentation }) => html`<code title=${documentation}>${withBreaks(key)}</code>`, "wide"),
  column("Value", valueOf, "wide"),
  minor(column("Source", (setting) => sourceOf({ ...setting, where: setting.layers[0]?.where }))),
  minor(column("Default", defaultOf)),
  tools((setting) => {
    if (setting.read_only) return html`<${Button} disabled kind="quiet" icon=${Lock} label="A change of ${setting.key} needs a restart" />`;
    const props = { owner, setting };
    return html`
      ${setting.overridden &&
        html`<${DialogButton} kind="quiet" icon=${Undo2} label="Unset ${setting.key}" dialog=${html`<${Unset} ...${props} />`} />`}
      <${DialogButton} kind="quiet" icon=${Pencil} label="Change ${setting.key}" dialog=${html`<${Change} ...${props} />`} />
    `;
  }),
];

/** @param {Owner} owner */
export function Settings(owner) {
  const { show = "all" } = usePlace().query;
  const actions = html`<${Switch} label="Show" options=${{ all: "All", changed: "Changed" }} value=${show}
    onChange=${(show) => setQuery({ show })} />
    <${FilterBox} label="Filter settings" />`;
  const { topic, broker } = owner.fields;
  return html`<${Card} title="Settings" actions=${actions}>
    <${List} route="GET ${owner.path}" fields=${{ ...owner.fields, contains: useFilter(), changed: show === "changed" }}
      columns=${columnsOf(owner)} empty="Every setting has its default" />
  <//>
  <${RecentChanges} fields=${{ kind: ["config-changed"], ...(topic ? { topic } : { subject: `broker:${broker}` }) }} />`;
}
