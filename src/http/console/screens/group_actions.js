// The dialogs that change a group.
import { mq, withBroker } from "../lib/command.js";
import { count, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { go, link } from "../lib/router.js";
import { pointOf, PositionInputs } from "../parts/position.js";
import { offerUndo } from "../ui/changes.js";
import { Action, PreviewTable } from "../ui/dialog.js";
import { Input, numberOf, Select, useForm } from "../ui/form.js";
import { column, figure, minor } from "../ui/table.js";

/** @typedef {Api.Result<"POST /groups/{group}/reset">} Moves */

const POSITIONS = { earliest: "The oldest record", latest: "The end", time: "A time", offset: "An offset", shift: "Skip or go back" };

/** @param {Api.OffsetMove} move */
const changeOf = ({ from, to }) => (to === null ? "deleted" : from === null ? "new" : (to > from ? "+" : "") + count(to - from));

/** @type {import("../ui/table.js").Column<Api.OffsetMove>[]} */
const MOVE_COLUMNS = [
  column("Partition", ({ topic, partition }) => `${topic}:${partition}`, "wide"),
  figure("Committed now", "from"),
  figure("Afterwards", "to"),
  minor(column("Change", changeOf, "number")),
];

/** @param {Moves} dryRun */
const showMoves = ({ offsets }) =>
  html`<p><b>This would set the offsets of ${counted(offsets.length, "partition")}.</b></p>
    <${PreviewTable} columns=${MOVE_COLUMNS} rows=${offsets} />`;

/** @param {{group: Api.Result<"GET /groups/{group}">}} props */
export function ResetGroup({ group: { group, topics } }) {
  const [form, bind] = useForm({ topic: "", partition: "", to: "earliest", time: "", offset: "", shift: "1" });
  const shift = form.shift && `stored${Number(form.shift) < 0 ? "" : "+"}${Number(form.shift)}`;
  const point = form.to === "shift" ? shift : pointOf(form);
  const position = {
    time: { time_ms: numberOf(form.time) },
    offset: { offset: numberOf(form.offset) },
    shift: { shift: numberOf(form.shift) },
  }[form.to];
  const partitions = form.topic && form.partition ? [Number(form.partition)] : undefined;
  const selection = partitions ? `${form.topic}:${partitions[0]}` : form.topic;
  const fields = { group, topic: form.topic || undefined, partitions, to: form.to, ...position };
  /** @param {Moves} dryRun */
  const pin = ({ offsets }) => ({ ...fields, previewed: offsets.map(({ topic, partition, to }) => ({ topic, partition, to })) });
  return html`<${Action} destructive title="Reset the offsets of ${group}?" verb="Reset" route="POST /groups/{group}/reset"
    fields=${point ? fields : null} preview=${showMoves} pin=${pin}
    command=${mq("group reset", [group], { "--topic": selection, "--to": point || "POINT", "--execute": true })}
    done=${({ offsets }) => `Reset ${counted(offsets.length, "offset")}.`}>
    <${Select} label="Topic" options=${["", ...topics]} ...${bind("topic")} />
    <${Input} label="Partition" type="number" min="0" disabled=${!form.topic} placeholder=${form.topic ? "all" : "choose a topic first"}
      ...${bind("partition")} value=${form.topic && form.partition} />
    <${PositionInputs} label="Move to" options=${POSITIONS} to=${form.to} bind=${bind} />
    ${form.to === "shift" &&
      html`<${Input} label="Records" type="number" hint="1 skips the next record, -1 goes back" ...${bind("shift")} />`}
  <//>`;
}

/** @param {{event: Api.Event}} props */
function RestoreGroup({ event }) {
  const group = event.changes[0].subject.replace("group:", "");
  const fields = { group, event_ms: event.time_ms };
  return html`<${Action} title="Restore the former offsets of ${group}?" verb="Take back" route="POST /groups/{group}/restore"
    fields=${fields} preview=${showMoves} pin=${({ offsets, has_members }) => (offsets.length && !has_members ? fields : null)}
    command=${withBroker(event.undo ?? "")} done=${({ offsets }) => `Restored ${counted(offsets.length, "offset")}.`}>
    ${event.undo_note && html`<p>${event.undo_note}</p>`}
  <//>`;
}

offerUndo("offsets-changed", (event) => html`<${RestoreGroup} event=${event} />`);
offerUndo("group-deleted", (event) => html`<${RestoreGroup} event=${event} />`);

/** @param {{group: string}} props */
export const DeleteGroup = ({ group }) =>
  html`<${Action} destructive title="Delete the group ${group}?" verb="Delete" route="DELETE /groups/{group}" fields=${{ group }}
    preview=${({ offset_count }) => html`<p>This deletes ${counted(offset_count, "committed offset")}.</p>`}
    command=${mq("group delete", [group], { "--yes": true })} done="Deleted the group ${group}." onDone=${() => go(link(["groups"]))}>
    <p>Its consumers then begin at their auto.offset.reset. The list of groups offers to take the deletion back.</p>
  <//>`;

/** @param {{group: string, member: string}} props */
export const RemoveMember = ({ group, member }) =>
  html`<${Action} destructive title="Remove this member?" verb="Remove" route="DELETE /groups/{group}/members/{member}"
    fields=${{ group, member }}
    command=${mq("group kick", [group, member], { "--yes": true })} done="Removed the member.">
    <p>The group rebalances without <code>${member}</code>. If the consumer still runs, it joins again.</p>
  <//>`;
