// Plans and starts reassignments, and shows their progress.
import { Gauge, MoveRight, X } from "lucide";
import { assignments, mq } from "../lib/command.js";
import { bytes, count, counted, exactBytes, parseSize, percent, sum, UNKNOWN } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery, useSettled } from "../lib/query.js";
import { go, link } from "../lib/router.js";
import { EventList } from "../parts/events.js";
import { Meter } from "../ui/basics.js";
import { previewOfSettings } from "../ui/changes.js";
import { Action, DialogButton, PreviewTable } from "../ui/dialog.js";
import { Input, numberOf, useForm } from "../ui/form.js";
import { Card, Stat, Stats } from "../ui/layout.js";
import { Empty, Notice, Refusal, Warnings } from "../ui/states.js";
import { column, List, minor, Table, tools } from "../ui/table.js";
import { partitionColumn, replicasOf } from "./partition.js";

const THROTTLE_KEYS = ["follower.replication.throttled.rate", "leader.replication.throttled.rate"];

/** The lower of the two rates that are set for all brokers. It is empty if there is none, and undefined if that is unknown. */
function useThrottle() {
  const settings = useQuery("GET /cluster/settings", { contains: "replication.throttled.rate" }).data?.items;
  const rates = settings?.filter(({ key }) => THROTTLE_KEYS.includes(key)).map(({ value }) => Number(value)).filter(Number.isSafeInteger);
  return rates && (rates.length ? String(Math.min(...rates)) : "");
}

/** @param {string | undefined} rate */
const throttleText = (rate) => (rate === undefined ? UNKNOWN : rate ? `${exactBytes(Number(rate))}/s` : "None");

/** @param {string} text */
const mistakeInThrottle = (text) => (text.trim() && !parseSize(text) ? "Write the throttle in bytes per second, such as 50M." : null);

/** @param {{value: string}} props */
function ThrottleInput(props) {
  const rate = parseSize(props.value);
  const hint = rate ? `${throttleText(String(rate))} for each broker, until you change it` : "Bytes per second and broker, such as 50M";
  return html`<${Input} label="Throttle" placeholder="none" hint=${hint} ...${props} />`;
}

/** @param {string} text */
const wordsOf = (text) => text.split(/[\s,]+/).filter(Boolean);

/** @type {import("../ui/table.js").Column<Api.PlannedLoad>[]} */
const LOAD_COLUMNS = [
  column("Broker", ({ broker }) => broker),
  column("Replicas", (load) => `${count(load.replicas_before)} to ${count(load.replicas_after)}`, "number"),
  column("Preferred leaders", (load) => `${count(load.leaders_before)} to ${count(load.leaders_after)}`, "number"),
];

/** @param {Api.Result<"POST /reassignments">} dryRun */
const showPlan = ({ summary: { changed, copied, removed, brokers, warnings } }) =>
  html`<p><b>${counted(changed, "partition")} would change: ${counted(copied, "replica")} to copy and ${count(removed)} to remove.</b></p>
    <${Warnings} result=${{ warnings }} />
    <${Table} columns=${LOAD_COLUMNS} rows=${brokers} />`;

/** @param {{topic?: string}} props */
function Reassign({ topic = "" }) {
  const [form, bind] = useForm({ topics: topic, to: "", away: "", replicas: "", throttle: /** @type {string | null} */ (null) });
  const present = useThrottle();
  const typed = form.throttle ?? present ?? "";
  const throttle = form.throttle === null || typed === present ? undefined : parseSize(typed); // null removes it
  const goal = { topics: wordsOf(form.topics), to: wordsOf(form.to), away: wordsOf(form.away), replicas: numberOf(form.replicas) };
  const isSettled = JSON.stringify(useSettled(goal)) === JSON.stringify(goal);
  const { data: plan, problem } = useQuery(isSettled ? "GET /reassignments/plan" : null, /** @type {any} */ (goal), { everyMs: 0 });
  const planning = mq("reassign plan", goal.topics, { "--to": goal.to.join(), "--away": goal.away.join(), "--replicas": form.replicas });
  return html`<${Action} title="Reassign replicas" verb="Start" route="POST /reassignments" preview=${showPlan}
    fields=${plan?.partitions.length && !problem ? { partitions: plan.partitions, throttle } : null} mistake=${mistakeInThrottle(typed)}
    retype=${({ summary }) => summary.shrunk > 0 && "remove replicas"} retypeLabel="Type “remove replicas” to confirm"
    command="${planning} | ${mq("reassign apply", [], { "--throttle": throttle === null ? "off" : throttle })}"
    done=${({ summary }) => `Started to reassign ${counted(summary.changed, "partition")}.`}
    onDone=${() => go(link(["brokers", "reassignments"]))}>
    <${Input} wide label="Topics" placeholder="all" ...${bind("topics")} />
    <${Input} label="Only to brokers" placeholder="all, or such as 1,2" ...${bind("to")} />
    <${Input} label="Away from brokers" placeholder="none" ...${bind("away")} />
    <${Input} label="Replication factor" type="number" min="1" placeholder="unchanged" ...${bind("replicas")} />
    <${ThrottleInput} ...${bind("throttle")} value=${typed} ...${present === undefined && { placeholder: "unchanged" }} />
    ${problem && html`<div class="field wide"><${Refusal} problem=${problem} /></div>`}
    ${plan?.partitions.length === 0 && html`<div class="field wide"><${Notice} tone="info">No replica has to move for this.<//></div>`}
  <//>`;
}

/** @param {{topic?: string}} props */
export const ReassignButton = ({ topic }) =>
  html`<${DialogButton} icon=${MoveRight} dialog=${html`<${Reassign} topic=${topic} />`}>Reassign<//>`;

/** @param {Api.Result<"POST /reassignments/cancel">} result */
const cancelText = ({ cancelled }) =>
  cancelled ? `Cancelled ${counted(cancelled, "reassignment")}.` : "Nothing was cancelled: the reassignment had already ended.";

/** @param {Api.Reassignment} props */
function CancelMove({ topic, partition, replicas, removing }) {
  const target = replicas.filter((broker) => !removing.includes(broker));
  return html`<${Action} destructive title="Cancel the reassignment of ${topic}:${partition}?" verb="Cancel the reassignment"
    route="POST /reassignments/cancel" fields=${{ moves: [{ topic, partition, replicas: target }] }}
    command=${mq("reassign cancel", [`${topic}:${partition}`])} done=${cancelText}>
    <p>The partition does not move to ${target.join(", ")}. It keeps its old replicas, and the new ones are deleted.</p>
  <//>`;
}

/** @type {import("../ui/table.js").Column<Api.PlannedPartition>[]} */
const TARGET_COLUMNS = [
  column("Partition", ({ topic, partition }) => `${topic}:${partition}`, "wide"),
  column("Moves to", ({ replicas }) => replicas.join(", ")),
];

/** @param {Api.Result<"POST /reassignments/cancel">} dryRun */
const showCancel = ({ moves = [] }) =>
  html`<p><b>${counted(moves.length, "reassignment")} would be cancelled.</b></p><${PreviewTable} columns=${TARGET_COLUMNS} rows=${moves} />`;

const CancelAll = () =>
  html`<${Action} destructive title="Cancel all reassignments?" verb="Cancel the reassignments" route="POST /reassignments/cancel"
    fields=${{ all: true }} preview=${showCancel} pin=${({ moves }) => (moves.length ? { moves } : null)}
    command=${mq("reassign cancel", [], { "--all": true })} done=${cancelText}>
    <p>These partitions keep their old replicas, and the new ones are deleted. Those that have arrived stay where they are.</p>
  <//>`;

/** @param {{present: string}} props */
function ChangeThrottle({ present }) {
  const [{ text }, bind] = useForm({ text: present });
  const rate = text.trim() ? String(parseSize(text)) : null;
  const settings = Object.fromEntries(THROTTLE_KEYS.map((key) => [key, rate]));
  const words = rate ? assignments(settings) : THROTTLE_KEYS;
  return html`<${Action} title="Change the throttle" verb="Change" route="PATCH /cluster/settings" fields=${{ settings }} preview=${previewOfSettings(settings)}
    mistake=${mistakeInThrottle(text)} command=${mq(rate ? "config set" : "config unset", words, { "--all-brokers": true })}
    done=${rate ? `The throttle is ${throttleText(rate)}.` : "Removed the throttle."}>
    <${ThrottleInput} wide ...${bind("text")} />
  <//>`;
}

/** @param {{total: number, items: Api.Reassignment[]}} props A partition that has arrived no longer counts. */
function Progress({ total, items }) {
  const copying = items.filter(({ adding }) => adding.length > 0);
  const known = copying.filter((move) => move.bytes !== null && move.copied_bytes !== null);
  const size = sum(known.map((move) => move.bytes));
  const copied = sum(known.map((move) => Math.min(move.copied_bytes ?? 0, move.bytes ?? 0)));
  const unknown = total - items.length + copying.length - known.length;
  return html`
    <${Stat} label="Partitions left">${count(total)}<//>
    <${Stat} label="Copied of these" note=${unknown > 0 ? `Without ${counted(unknown, "partition")}` : size > 0 && `${bytes(copied)} of ${bytes(size)}`}>
      ${percent(size ? copied / size : null)}
    <//>
    <${Stat} label="Left to copy">${bytes(unknown > 0 && !size ? null : size - copied)}<//>
  `;
}

/** @type {import("../ui/table.js").Column<Api.Reassignment>[]} */
const MOVE_COLUMNS = [
  partitionColumn,
  minor(column("Replicas", replicasOf)),
  minor(column("Reason", (move) => move.goal ?? "manual")),
  column(
    "Copied",
    (move) => html`${bytes(move.copied_bytes)} of ${bytes(move.bytes)} <${Meter} share=${(move.copied_bytes ?? 0) / (move.bytes || 1)} />`,
    "number",
  ),
  tools(
    (move) => html`<${DialogButton} kind="quiet" icon=${X} label="Cancel the reassignment" dialog=${html`<${CancelMove} ...${move} />`} />`,
  ),
];

/** What the controller moves by itself. Each request makes it plan, so this asks seldom. */
function Balancing() {
  const { data, problem } = useQuery("GET /reassignments/balance", {}, { everyMs: 15000 });
  return html`<${Card} title=${data ? `Automatic balancing: ${data.mode}` : "Automatic balancing"}>
    ${problem && html`<${Refusal} problem=${problem} />`}
    ${data?.notes.map((note) => html`<${Notice} tone=${note.blocked ? "warn" : "info"}>${note.goal ? `${note.goal}: ` : ""}${note.text}<//>`)}
    ${data?.notes.length === 0 && html`<${Notice} tone="info">No replica needs to move.<//>`}
  <//>`;
}

export function Reassignments() {
  const moves = useQuery("GET /reassignments", { limit: 1000 }).data;
  const throttle = useThrottle();
  const actions = html`
    ${throttle !== undefined &&
      html`<${DialogButton} icon=${Gauge} dialog=${html`<${ChangeThrottle} present=${throttle} />`}>Change the throttle<//>`}
    ${Boolean(moves?.total) && html`<${DialogButton} kind="risky" icon=${X} dialog=${html`<${CancelAll} />`}>Cancel all<//>`}
  `;
  return html`
    <${Stats}>
      ${moves && html`<${Progress} ...${moves} />`}
      <${Stat} label="Throttle" note=${throttle && "For each broker, also in later reassignments"}>${throttleText(throttle)}<//>
    <//>
    <${Balancing} />
    <${Card} title="In progress" actions=${actions}>
      <${List} route="GET /reassignments" columns=${MOVE_COLUMNS} empty=${html`<${Empty} icon=${MoveRight} title="No replica is moving" />`} />
    <//>
    <${Card} title="History"><${EventList} fields=${{ kind: ["reassignment-began", "reassignment-ended"] }} limit=${10} /><//>
  `;
}
