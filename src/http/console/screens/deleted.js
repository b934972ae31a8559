// The deleted topics and records that are kept, with their restore and their erasure.
import { Trash2 } from "lucide";
import { mq } from "../lib/command.js";
import { bytes, counted, sum } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Time } from "../ui/basics.js";
import { Action, DialogButton, PreviewTable } from "../ui/dialog.js";
import { Checkbox, Input, numberOf, TimeInput, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, figure, FilterBox, List, minor, tools, useFilter } from "../ui/table.js";

/** @typedef {Api.Result<"POST /deleted/{topic}/restore">} Plan */

/** @param {Api.RestoredPartition} row */
const caveatOf = ({ missing, aborted_producers: open }) =>
  [missing, open.length && `aborts ${counted(open.length, "open transaction")}`].filter(Boolean).join("; ");

/** @type {import("../ui/table.js").Column<Api.RestoredPartition>[]} */
const PLAN_COLUMNS = [figure("Partition", "partition"), figure("First offset afterwards", "new_start"), column("Losses", caveatOf, "wide")];

/** @param {Plan} plan */
const restoredBy = ({ kind, topic, partitions }) =>
  kind === "topic"
    ? `the topic ${topic} with ${counted(partitions.length, "partition")}`
    : `${counted(sum(partitions.map((row) => (row.old_start ?? 0) - (row.new_start ?? 0))), "offset")} of ${topic}`;

/** @param {Plan} plan */
const readersOf = ({ readers }) =>
  readers === undefined ? "Groups do not go back by themselves." : `Who may read it: ${readers ? readers.join(", ") || "super users" : "everyone"}.`;

/** @param {{kept: Api.Deleted}} props */
function Restore({ kept: { topic, id, kind, since_ms } }) {
  const [{ name, replace, keepsAll, since, partial }, bind] = useForm({ name: "", replace: false, keepsAll: false, since: String(since_ms), partial: false });
  const isTopic = kind === "topic";
  /** @type {Api.Arguments<"POST /deleted/{topic}/restore">} */
  const fields = { topic, id, partial, ...(isTopic ? { as: name || undefined, replace, keep_all: keepsAll } : { since_ms: numberOf(since) }) };
  const flags = isTopic ? { "--id": id, "--as": name, "--replace": replace, "--keep-all": keepsAll } : { "--since": since };
  /** @param {Plan} plan */
  const showPlan = (plan) =>
    html`<p><b>This restores ${restoredBy(plan)}.</b> ${readersOf(plan)}</p>
      ${plan.replaced_id ? html`<p>The topic that has the name now is deleted, and can be restored in turn.</p>` : null}
      ${plan.groups_without_offsets?.length ? html`<p>The offsets of these groups were not kept: ${plan.groups_without_offsets.join(", ")}.</p>` : null}
      <${PreviewTable} columns=${PLAN_COLUMNS} rows=${plan.partitions} />`;
  /** @param {Plan} plan */
  const pin = ({ complete }) => (complete || partial ? fields : null);
  return html`<${Action} title="Restore ${topic}" verb="Restore" route="POST /deleted/{topic}/restore" fields=${isTopic || since ? fields : null}
    preview=${showPlan} pin=${pin} command=${mq("topic restore", [topic], { ...flags, "--partial": partial })}
    done=${(/** @type {Plan} */ plan) => `Restored ${restoredBy(plan)}.`}>
    ${isTopic
      ? html`<${Input} wide label="Name" placeholder=${topic} ...${bind("name")} />
          <${Checkbox} label="Delete the topic that has this name now, and keep it" ...${bind("replace")} />
          <${Checkbox} label="Turn its retention off" ...${bind("keepsAll")} />`
      : html`<${TimeInput} label="Deleted since" ...${bind("since")} />`}
    <${Checkbox} label="Restore what is left if records or offsets are missing" ...${bind("partial")} />
  <//>`;
}

/** @param {{kept: Api.Deleted}} props */
const Erase = ({ kept: { topic, id, kind } }) =>
  html`<${Action} guarded destructive title="Erase the deleted ${kind === "topic" ? "topic" : "records of"} ${topic}?" verb="Erase"
    route="DELETE /deleted/{topic}" fields=${{ topic, id }} retype=${topic}
    command=${mq("topic erase-deleted", [topic], { "--id": id, "--yes": true })} done="Erased what was deleted from ${topic}.">
    <p>It cannot be undone.</p>
  <//>`;

/** @type {import("../ui/table.js").Column<Api.Deleted>[]} */
const COLUMNS = [
  column("Topic", ({ topic }) => topic, "wide"),
  column("Kept", ({ kind }) => (kind === "topic" ? "Whole topic" : "Records")),
  minor(column("Deleted", ({ deleted_ms }) => html`<${Time} ms=${deleted_ms} />`)),
  minor(column("Expires", ({ expires_ms }) => html`<${Time} ms=${expires_ms} />`)),
  minor(figure("On all disks", "bytes", bytes)),
  tools((kept) => html`<${DialogButton} dialog=${html`<${Restore} kept=${kept} />`}>Restore<//>
    <${DialogButton} dialog=${html`<${Erase} kept=${kept} />`}>Erase<//>`),
];
const NONE = html`<${Empty} icon=${Trash2} title="Nothing is kept"><p>Deleted topics and records are listed here while they can be restored.</p><//>`;

export const Deleted = () =>
  html`<${Page} title="Deleted" actions=${html`<${FilterBox} label="Filter by name" />`} command=${mq("topic list", [], { "--deleted": true })}>
    <${Card}><${List} route="GET /deleted" fields=${{ contains: useFilter() }} columns=${COLUMNS} empty=${NONE} /><//>
  <//>`;
