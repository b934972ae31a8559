// The settings of a topic or a broker, with the source of each value.
import { Lock, Pencil, Undo2 } from "lucide";
import { mq } from "../lib/command.js";
import { isDuration, missingUnit, withUnit } from "../lib/durations.js";
import { bytes, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { setQuery, usePlace } from "../lib/router.js";
import { Badge, Button, Muted, withBreaks } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, Switch, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { column, FilterBox, List, minor, Table, tools, useFilter } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */
/** @typedef {{path: string, fields: Fields, options: Fields}} Owner The path of its settings, and its options for `mq config`. */

const LARGEST_VALUES = ["2147483647", "9223372036854775807"];

/** @param {Fields} setting The documentation explains a special value as in "-2: the value of retention.ms; -1: no time limit." */
function documentedMeaning({ value, documentation }) {
  if (!/^(0|-\d+)$/.test(value)) return null;
  return documentation?.match(new RegExp(`(?:^| )${value}(?:(?: or [a-z ]+)?:| for) (.+?)(?:[;,]|\\.(?: |$))`))?.[1];
}

/** @param {Fields} setting A large time or size in a readable unit. */
function inUnits({ key, value }) {
  const number = Number(value);
  if (!(number >= 1000 && Number.isSafeInteger(number))) return null;
  return key.endsWith(".ms") ? duration(number) : key.includes("bytes") ? bytes(number) : null;
}

/** @param {Fields} setting */
function valueOf(setting) {
  if (!setting.value) return html`<${Muted}>${setting.secret ? "secret" : "empty"}<//>`;
  const readable = documentedMeaning(setting) ?? inUnits(setting) ?? (LARGEST_VALUES.includes(setting.value) && "no limit");
  return html`<code>${setting.value}</code> ${readable && html`<${Muted}>(${readable})<//>`}`;
}

/** @param {Fields} setting */
const defaultOf = (setting) =>
  setting.source !== "default" && setting.default && html`<${Muted}>${valueOf({ ...setting, value: setting.default })}<//>`;

/** @param {Fields} layer */
const sourceOf = ({ source, where }) =>
  html`${source === "default" ? html`<${Muted}>default<//>` : html`<${Badge} tone="info">${source}<//>`} <${Muted}>${where}<//>`;

const LAYER_COLUMNS = [
  column("Layer", sourceOf),
  column("Setting", ({ key }) => html`<code>${key}</code>`),
  column("Value", valueOf, "wide"),
];
const Layers = ({ setting: { layers, documentation } }) =>
  layers.length > 0 &&
  html`<div class="preview wide"><${Table} columns=${LAYER_COLUMNS} rows=${layers.map((layer) => ({ ...layer, documentation }))} /></div>`;

/** @param {{owner: Owner, setting: Fields}} props */
function Change({ owner, setting }) {
  const { key } = setting;
  const [{ value }, bind] = useForm({ value: withUnit(key, setting.value ?? "") });
  const hint = isDuration(key) ? "A time with a unit, such as 30s or 7d" : setting.allowed;
  return html`<${Action} title="Change ${key}" verb="Change" guarded=${!setting.secret} route="PATCH ${owner.path}" done="Changed ${key}."
    fields=${{ ...owner.fields, settings: { [key]: value } }} mistake=${missingUnit({ [key]: value })}
    command=${mq("config set", [`${key}=${setting.secret ? "VALUE" : value}`], owner.options)}>
    <p>${setting.documentation}</p>
    <${Input} wide label="Value" type=${setting.secret ? "password" : "text"} hint=${hint} ...${bind("value")} />
    <${Layers} setting=${setting} />
  <//>`;
}

/** @param {{owner: Owner, setting: Fields}} props */
const Unset = ({ owner, setting }) =>
  html`<${Action} guarded title="Unset ${setting.key}?" verb="Unset" route="PATCH ${owner.path}" done="Unset ${setting.key}."
    fields=${{ ...owner.fields, settings: { [setting.key]: null } }} command=${mq("config unset", [setting.key], owner.options)}>
    <p>The value of the next layer applies then.</p>
    <${Layers} setting=${setting} />
  <//>`;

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
  return html`<${Card} title="Settings" actions=${actions}>
    <${List} route="GET ${owner.path}" fields=${{ ...owner.fields, contains: useFilter(), changed: show === "changed" }}
      columns=${columnsOf(owner)} empty="Every setting has its default" />
  <//>`;
}
