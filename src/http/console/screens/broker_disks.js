// The disks of one broker, the moves between them, and their dialogs.
import { mq } from "../lib/command.js";
import { bytes, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { DiskUse } from "../parts/disks.js";
import { Badge, Meter, Status } from "../ui/basics.js";
import { Action, DialogButton, PreviewTable } from "../ui/dialog.js";
import { Card } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, figure, List, minor, Table, tools } from "../ui/table.js";

/** @typedef {{broker: number, path?: string}} Target */

const REPLICA_COLUMNS = [
  column("Partition", ({ topic, partition }) => `${topic}-${partition}`, "wide"),
  figure("Size", "size", bytes),
  minor(column("From", ({ path }) => path, "wide")),
  column("To", (row) => (row.move ?? row).to, "wide"),
];

/** @param {{moves: Api.DiskMove[]}} result */
const plannedMoves = ({ moves }) => html`<p>${counted(moves.length, "replica")} will move.</p>
  ${moves.length > 0 && html`<${PreviewTable} columns=${REPLICA_COLUMNS} rows=${moves} />`}`;

/** @param {{moves: Api.DiskMove[]}} result */
function outcome({ moves }) {
  const refused = moves.filter((move) => move.refusal);
  return refused.length > 0
    ? `The broker refused ${refused.length} of ${counted(moves.length, "request")}: ${refused[0].refusal}`
    : `The broker accepted the change for ${counted(moves.length, "replica")}.`;
}

/**
 * The props of the Action for one `mq disk` command.
 * @param {string} name
 * @param {Target} target
 */
const change = (name, { broker, path }) => ({
  route: `POST /brokers/{broker}/disks/${name}`,
  fields: path ? { broker, path } : { broker },
  command: mq(`disk ${name}`, path ? [broker, path] : [broker]),
});

/** @type {(target: Target, dryRun: {moves: Api.DiskMove[]}) => object} */
const pinned = (target, { moves }) => ({ ...target, previewed: moves.map(({ topic, partition, path, to }) => ({ topic, partition, path, to })) });

/** @param {Target} target */
const Drain = (target) =>
  html`<${Action} ...${change("drain", target)} title="Drain ${target.path}?" verb="Drain" preview=${plannedMoves} done=${outcome}
    pin=${(dryRun) => pinned(target, dryRun)}>
    <p>New replicas avoid the disk, and its replicas move to the other disks.</p>
  <//>`;

/** @param {Target} target */
const Resume = (target) =>
  html`<${Action} ...${change("resume", target)} title="Resume ${target.path}?" verb="Resume" done="The disk takes replicas again." />`;

/** @param {Target} target */
const Balance = (target) =>
  html`<${Action} ...${change("balance", target)} title="Balance the disks?" verb="Balance" preview=${plannedMoves} done=${outcome}
    pin=${(dryRun) => (dryRun.moves.length ? pinned(target, dryRun) : null)} />`;

/** @param {Target} target */
const Cancel = (target) => html`<${Action} ...${change("cancel", target)} title="Stop all moves?" verb="Stop" done=${outcome} />`;

/** @param {Api.Result<"POST /brokers/{broker}/disks/forget">} result */
const lastCopies = ({ last_copies: lost }) =>
  lost.length === 0
    ? html`<p>Every partition on it has a complete copy on another broker.</p>`
    : html`<p class="toned bad">It holds the last known copy of ${lost.join(", ")}.</p>
        <p>To lose these records, run the command with <code>--accept-loss</code>.</p>`;

/** @param {Target} target */
const Forget = (target) =>
  html`<${Action} ...${change("forget", target)} title="Forget ${target.path}?" verb="Forget" destructive preview=${lastCopies}
    done="An empty disk at this path takes its place.">
    <p>The broker never reads this disk again, and copies its replicas from their leaders.</p>
  <//>`;

/** @param {Api.LogDirectory} disk Returns its dialogs by their labels. */
function dialogsOf({ state, cordoned, replicas, leaving }) {
  if (state === "online") return { ...((!cordoned || replicas > leaving) && { Drain }), ...(cordoned && { Resume }) };
  return state === "forgotten" ? {} : { Forget };
}

/**
 * @param {object} dialogs by label
 * @param {Target} target
 */
const buttons = (dialogs, { broker, path }) =>
  Object.entries(dialogs).map(
    ([label, dialog]) => html`<${DialogButton} dialog=${html`<${dialog} broker=${broker} path=${path} />`}>${label}<//>`,
  );

/** @param {Api.LogDirectory} disk */
const diskState = ({ state, full, cordoned, metadata }) =>
  html`<div class="row"><${Status} tone=${state === "online" && !full ? "good" : "bad"}>${full ? "full" : state}<//>
    ${cordoned && html`<${Badge} tone="warn">cordoned<//>`}${metadata && html`<${Badge}>metadata<//>`}</div>`;

/** @type {import("../ui/table.js").Column<Api.LogDirectory>[]} */
const DISK_COLUMNS = [
  column("Path", ({ path }) => html`<span class="name">${path}</span>`, "wide"),
  column("State", diskState),
  minor(column("Space", (disk) => disk.reason ?? html`<${DiskUse} free=${disk.free} total=${disk.total} />`, "wide")),
  minor(figure("Replicas", "replicas")),
  minor(figure("Logs", "size", bytes)),
];
const DISK_TOOLS = tools((disk) => buttons(dialogsOf(disk), disk));

const MOVE_COLUMNS = [
  ...REPLICA_COLUMNS,
  column("Progress", ({ move, size }) => move.reason ?? html`<${Meter} share=${size ? move.copied / size : 0} />`, "wide"),
];

/** @param {{broker: Api.Broker}} props */
export function BrokerDisks({ broker: { id: broker } }) {
  const query = useQuery("GET /disks", { broker });
  const isSeveral = (query.data?.items.length ?? 0) > 1;
  const columns = isSeveral ? [...DISK_COLUMNS, DISK_TOOLS] : DISK_COLUMNS;
  return html`<${Card} title="Disks" actions=${isSeveral && buttons({ Balance }, { broker })}>
      <${Loaded} query=${query}>
        ${({ items }) => html`<${Table} columns=${columns} rows=${items} empty="The broker has not reported its disks" />`}
      <//>
    <//>
    ${
      isSeveral &&
      html`<${Card} title="Moves" actions=${buttons({ "Stop moves": Cancel }, { broker })}>
        <${List} route="GET /brokers/{broker}/disks/replicas" fields=${{ broker, moving: true }} columns=${MOVE_COLUMNS}
          empty="No replica is moving" />
      <//>`
    }`;
}
