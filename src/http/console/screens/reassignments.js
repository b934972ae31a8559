// Plans and starts reassignments, and shows their progress.
import { MoveRight, X } from "lucide";
import { mq } from "../lib/command.js";
import { bytes, count, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery, useSettled } from "../lib/query.js";
import { go, link } from "../lib/router.js";
import { EventList } from "../parts/events.js";
import { Meter } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, numberOf, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Empty, Notice, Refusal } from "../ui/states.js";
import { column, List, Table, tools } from "../ui/table.js";
import { partitionColumn, replicasOf } from "./partition.js";

/** @param {string} text */
const wordsOf = (text) => text.split(/[\s,]+/).filter(Boolean);

const LOAD_COLUMNS = [
  column("Broker", ({ broker }) => broker),
  column("Replicas", (load) => `${count(load.replicas_before)} to ${count(load.replicas_after)}`, "number"),
  column("Preferred leaders", (load) => `${count(load.leaders_before)} to ${count(load.leaders_after)}`, "number"),
];

const showPlan = ({ summary: { changed, copied, removed, brokers, warnings = [] } }) =>
  html`<p><b>${counted(changed, "partition")} would change: ${counted(copied, "replica")} to copy and ${count(removed)} to remove.</b></p>
    ${warnings.map((text) => html`<${Notice}>${text}<//>`)}
    <${Table} columns=${LOAD_COLUMNS} rows=${brokers} />`;

/** @param {{topic?: string}} props */
function Reassign({ topic = "" }) {
  const [form, bind] = useForm({ topics: topic, to: "", away: "", replicas: "", throttle: "" });
  const goal = { topics: wordsOf(form.topics), to: wordsOf(form.to), away: wordsOf(form.away), replicas: numberOf(form.replicas) };
  const isSettled = JSON.stringify(useSettled(goal)) === JSON.stringify(goal);
  const { data: plan, problem } = useQuery(isSettled ? "GET /reassignments/plan" : null, goal, { everyMs: 0 });
  const planning = mq("reassign plan", goal.topics, { "--to": goal.to.join(), "--away": goal.away.join(), "--replicas": form.replicas });
  return html`<${Action} title="Reassign replicas" verb="Start" route="POST /reassignments" preview=${showPlan}
    fields=${plan?.partitions.length && !problem ? { partitions: plan.partitions, throttle: numberOf(form.throttle) } : null}
    command="${planning} | ${mq("reassign apply", [], { "--throttle": form.throttle })}"
    done=${({ summary }) => `Started to reassign ${counted(summary.changed, "partition")}.`}
    onDone=${() => go(link(["brokers", "reassignments"]))}>
    <${Input} wide label="Topics" placeholder="all" ...${bind("topics")} />
    <${Input} label="Only to brokers" placeholder="all, or such as 1,2" ...${bind("to")} />
    <${Input} label="Away from brokers" placeholder="none" ...${bind("away")} />
    <${Input} label="Replication factor" type="number" min="1" placeholder="unchanged" ...${bind("replicas")} />
    <${Input} label="Throttle" type="number" min="1" placeholder="unchanged" hint="Bytes per second and broker. It stays until you change it."
      ...${bind("throttle")} />
    ${problem && html`<div class="field wide"><${Refusal} problem=${problem} /></div>`}
    ${plan?.partitions.length === 0 && html`<div class="field wide"><${Notice} tone="info">No replica has to move for this.<//></div>`}
  <//>`;
}

/** @param {{topic?: string}} props */
export const ReassignButton = ({ topic }) =>
  html`<${DialogButton} icon=${MoveRight} dialog=${html`<${Reassign} topic=${topic} />`}>Reassign<//>`;

const CancelMove = ({ topic, partition }) =>
  html`<${Action} destructive title="Cancel the reassignment of ${topic}:${partition}?" verb="Cancel the reassignment"
    route="POST /reassignments/cancel"
    fields=${{ partitions: [{ topic, partition }] }} command=${mq("reassign cancel", [`${topic}:${partition}`])}
    done="Cancelled the reassignment.">
    <p>The partition keeps its old replicas, and the new ones are deleted.</p>
  <//>`;

const MOVE_COLUMNS = [
  partitionColumn,
  column("Replicas", replicasOf),
  column(
    "Copied",
    (move) => html`${bytes(move.copied_bytes)} of ${bytes(move.bytes)} <${Meter} share=${move.copied_bytes / (move.bytes || 1)} />`,
    "number",
  ),
  tools(
    (move) => html`<${DialogButton} kind="quiet" icon=${X} label="Cancel the reassignment" dialog=${html`<${CancelMove} ...${move} />`} />`,
  ),
];

export const Reassignments = () => html`
  <${Card} title="In progress">
    <${List} route="GET /reassignments" columns=${MOVE_COLUMNS} empty=${html`<${Empty} icon=${MoveRight} title="No replica is moving" />`} />
  <//>
  <${Card} title="History"><${EventList} fields=${{ kind: ["reassignment-began", "reassignment-ended"] }} limit=${10} /><//>
`;
