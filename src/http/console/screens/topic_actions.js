// The dialogs that change a topic.
import { mq } from "../lib/command.js";
import { bytes, count, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { go, link } from "../lib/router.js";
import { pointOf, PositionInputs } from "../parts/position.js";
import { Action } from "../ui/dialog.js";
import { Input, numberOf, useForm } from "../ui/form.js";
import { figure, Table } from "../ui/table.js";

/** @typedef {{topic: import("../lib/api.js").Fields}} Props */

/** @param {Props} props */
export function AddPartitions({ topic: { name, partitions } }) {
  const [{ total }, bind] = useForm({ total: String(partitions + 1) });
  return html`<${Action} guarded title="Add partitions to ${name}" verb="Add" route="POST /topics/{topic}/partitions"
    fields=${total ? { topic: name, partitions: Number(total) } : null} command=${mq("topic alter", [name], { "-p": total })}
    done="${name} has ${total} partitions.">
    <${Input} label="New total" type="number" min=${partitions + 1} hint="It has ${partitions} now." ...${bind("total")} />
  <//>`;
}

const TRIM_COLUMNS = [figure("Partition", "partition"), figure("First offset now", "old_start"), figure("Afterwards", "new_start")];
const showTrim = ({ partitions, records }) =>
  html`<p><b>${counted(records, "record")} would be deleted.</b></p><${Table} columns=${TRIM_COLUMNS} rows=${partitions.slice(0, 100)} />`;

/** @param {Props} props */
export function TrimTopic({ topic: { name } }) {
  const [form, bind] = useForm({ to: "time", time: "", offset: "" });
  const point = pointOf(form);
  const before = {
    time: { before_ms: numberOf(form.time) },
    offset: { before_offset: numberOf(form.offset) },
    latest: { keep_records: 0 },
  }[form.to];
  return html`<${Action} destructive title="Delete records of ${name}?" verb="Delete records" route="POST /topics/{topic}/trim"
    retype=${name}
    fields=${point ? { topic: name, ...before } : null} preview=${showTrim}
    command=${mq("topic trim", [name], { "--before": point || "POINT", "--yes": true })}
    done=${({ records }) => `Deleted ${counted(records, "record")}.`}>
    <${PositionInputs} label="Delete" options=${{ time: "Before a time", offset: "Before an offset", latest: "All records" }} to=${form.to}
      bind=${bind} />
  <//>`;
}

/** @param {Props} props */
export const DeleteTopic = ({ topic }) =>
  html`<${Action} destructive title="Delete the topic ${topic.name}?" verb="Delete" route="DELETE /topics/{topic}"
    fields=${{ topic: topic.name }}
    retype=${topic.name} command=${mq("topic delete", [topic.name], { "--yes": true })} done="Deleted the topic ${topic.name}."
    onDone=${() => go(link(["topics"]))}>
    <p>
      This deletes ${counted(topic.partitions, "partition")} with ${topic.records === null ? "all" : count(topic.records)} records
      ${topic.bytes !== null && ` (${bytes(topic.bytes)})`}. It cannot be undone.
    </p>
  <//>`;
