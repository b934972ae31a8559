// The dialogs that change a topic.
import { useRef } from "preact/hooks";
import { mq } from "../lib/command.js";
import { bytes, counted, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { go, link } from "../lib/router.js";
import { pointOf, PositionInputs } from "../parts/position.js";
import { Action, PreviewTable } from "../ui/dialog.js";
import { Checkbox, Input, numberOf, useForm } from "../ui/form.js";
import { Notice } from "../ui/states.js";
import { figure } from "../ui/table.js";

/** @typedef {{topic: Api.Topic}} Props */

const RECOUNT_MS = 2000;
const READERS_NAMED = 10;

/** @param {Props} props */
export function AddPartitions({ topic: { name, id, partitions } }) {
  const [{ total }, bind] = useForm({ total: String(partitions + 1) });
  return html`<${Action} guarded title="Add partitions to ${name}" verb="Add" route="POST /topics/{topic}/partitions"
    fields=${total ? { topic: name, topic_id: id, partitions: Number(total) } : null}
    command=${mq("topic alter", [name], { "-p": total })}
    done="${name} has ${total} partitions.">
    <${Input} label="New total" type="number" min=${partitions + 1} hint="It has ${partitions} now." ...${bind("total")} />
  <//>`;
}

/** @param {number} offsets Transaction markers and compacted records have offsets too. */
const recordsIn = (offsets) => (offsets ? "up to " : "") + counted(offsets, "record");

/** @param {{restorable_ms: number}} dryRun */
const wayBack = ({ restorable_ms: ms }) => (ms ? `The screen Deleted can restore that for up to ${duration(ms)}.` : "It cannot be undone.");

/** @typedef {Api.Result<"POST /topics/{topic}/trim">} Trim */

/** @type {import("../ui/table.js").Column<Trim["partitions"][number]>[]} */
const TRIM_COLUMNS = [figure("Partition", "partition"), figure("First offset now", "old_start"), figure("Afterwards", "new_start")];

/** @param {Trim} trim */
const isDamaged = ({ partitions }) => partitions.some(({ old_start }) => old_start < 0);

/** @param {Trim} trim */
const trimmed = (trim) => (isDamaged(trim) ? "an unknown number of records" : recordsIn(trim.records));

/** @param {Trim} trim */
const showTrim = (trim) =>
  html`<p><b>This would delete ${trimmed(trim)}.</b> Records that arrive meanwhile are kept. ${wayBack(trim)}</p>
    <${PreviewTable} columns=${TRIM_COLUMNS} rows=${trim.partitions} />`;

/** @param {Props} props */
export function TrimTopic({ topic: { name, id, partitions: total } }) {
  const [form, bind] = useForm({ to: "time", time: "", offset: "", partitions: "" });
  const point = pointOf(form);
  const chosen = form.partitions.split(/[\s,]+/).filter(Boolean);
  const mistake = chosen.some((word) => !/^\d+$/.test(word))
    ? "Write the partitions as numbers, such as 0,3."
    : form.to === "offset" && total > 1 && !chosen.length && "Each partition has its own offsets, so name the partition.";
  const before = {
    time: { before_ms: numberOf(form.time) },
    offset: { before_offset: numberOf(form.offset) },
    latest: { keep_records: 0 },
  }[form.to];
  /** @type {Api.Arguments<"POST /topics/{topic}/trim">} */
  const fields = { topic: name, topic_id: id, partitions: chosen.length ? chosen.map(Number) : undefined, ...before };
  /** @type {(trim: Trim) => typeof fields | null} */
  const pin = (trim) => {
    if (isDamaged(trim)) return fields;
    const moved = trim.partitions.filter(({ old_start, new_start }) => new_start > old_start);
    const before_offsets = moved.map(({ partition, new_start }) => ({ partition, offset: new_start }));
    return moved.length ? { topic: name, topic_id: id, before_offsets } : null;
  };
  return html`<${Action} destructive title="Delete records of ${name}?" verb="Delete records" route="POST /topics/{topic}/trim"
    retype=${name} fields=${point ? fields : null} mistake=${mistake} preview=${showTrim} pin=${pin}
    command=${mq("topic trim", [chosen.length ? `${name}:${chosen}` : name], { "--before": point || "POINT", "--yes": true })}
    done=${(trim) => `Deleted ${trimmed(trim)}.`}>
    <${PositionInputs} label="Delete" options=${{ time: "Before a time", offset: "Before an offset", latest: "All records" }} to=${form.to}
      bind=${bind} />
    ${total > 1 && html`<${Input} label="Partitions" placeholder="all, or such as 0,3" ...${bind("partitions")} />`}
  <//>`;
}

/** @param {{topic: string}} props */
function Readers({ topic }) {
  const { data, problem } = useQuery("GET /groups", { topic, limit: READERS_NAMED });
  if (!data) return problem && html`<p>It is unknown which groups read it.</p>`;
  const names = data.items.map(({ group }) => group).join(", ") + (data.next ? " and more" : "");
  return html`<p>
    ${names ? `These groups read it, and lose their offsets: ${names}.` : "No group that you may see reads it."}
    ${data.unavailable_brokers.length > 0 && " Not all brokers have answered, so there may be others."}
  </p>`;
}

/** @typedef {Api.Result<"DELETE /topics/{topic}">} Deletion */

/** @param {Deletion} dryRun */
const contentsOf = ({ partitions = 0, records, bytes: size }) =>
  `${counted(partitions, "partition")} with ${records == null ? "all records" : recordsIn(records)}${size == null ? "" : ` (${bytes(size)})`}`;

/** @param {Props} props */
export function DeleteTopic({ topic: { name, id } }) {
  const [{ takesLater }, bind] = useForm({ takesLater: false });
  const firstSeen = useRef(/** @type {string | undefined} */ (undefined));
  const fields = { topic: name, topic_id: id };
  /** @param {Deletion} dryRun The count may change while the user looks away, so a new one needs a consent of its own. */
  const hasChanged = ({ seen }) => (firstSeen.current ??= seen) !== seen;
  /** @param {Deletion} dryRun */
  const pin = (dryRun) => (takesLater ? { ...fields, seen: undefined } : hasChanged(dryRun) ? null : fields);
  /** @param {Deletion} dryRun */
  const showLosses = (dryRun) =>
    html`<p><b>This deletes ${contentsOf(dryRun)}.</b> ${wayBack(dryRun)}</p>
      <${Readers} topic=${name} />
      ${(takesLater || hasChanged(dryRun)) &&
        html`<${Notice}>The topic has changed since this dialog opened. A producer may still write to it.<//>
          <${Checkbox} label="Also delete the new records, and those that still arrive" ...${bind("takesLater")} />`}`;
  return html`<${Action} destructive title="Delete the topic ${name}?" verb="Delete" route="DELETE /topics/{topic}" fields=${fields}
    preview=${showLosses} previewEveryMs=${RECOUNT_MS} pin=${pin} retype=${name}
    command=${mq("topic delete", [name], { "--yes": true })} done="Deleted the topic ${name}." onDone=${() => go(link(["topics"]))} />`;
}
