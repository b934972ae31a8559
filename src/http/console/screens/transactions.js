// The transactions, and those that hang in a partition.
import { ArrowLeftRight } from "lucide";
import { mq } from "../lib/command.js";
import { count, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link, setQuery, usePlace } from "../lib/router.js";
import { Broker, Muted, Status, Time } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Switch } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, figure, FilterBox, List, minor, sortable, Table, tools, useFilter } from "../ui/table.js";

const PARTITIONS_SHOWN = 4;
const HANGING_AFTER_MS = 60e3;
const TONES = { Ongoing: "info", PrepareCommit: "warn", PrepareAbort: "warn", CompleteCommit: "good" };

/** @param {Api.TransactionPartition} row */
const partitionLink = ({ topic, partition }) => html`<a href=${link(["topics", topic, "partitions", partition])}>${topic}:${partition}</a>`;

/** @param {Pick<Api.Transaction, "partitions">} row */
const partitionsOf = ({ partitions }) =>
  html`<div class="row">
    ${partitions.slice(0, PARTITIONS_SHOWN).map(partitionLink)}
    ${partitions.length > PARTITIONS_SHOWN && html`<${Muted}>and ${partitions.length - PARTITIONS_SHOWN} more<//>`}
  </div>`;

/** @param {Api.Transaction} props */
const Abort = ({ id, producer, epoch, started_ms }) =>
  html`<${Action} destructive title="Abort the transaction ${id}?" verb="Abort" route="POST /transactions/{transaction}/abort"
    fields=${{ transaction: id, producer, epoch, started_ms }}
    command=${mq("txn abort", [id], { "--yes": true })} done="Aborted the transaction ${id}.">
    <p>Producer ${producer} began it at <${Time} ms=${started_ms} />, in epoch ${epoch}.</p>
    <p>The producer is fenced, and read_committed consumers never see these records.</p>
  <//>`;

/** @param {Api.HangingTransaction} props */
const AbortHanging = ({ topic, partition, producer, open_from }) =>
  html`<${Action} destructive title="Abort the transaction of producer ${producer}?" verb="Abort"
    fields=${{ topic, partition, producer, open_from }}
    route="POST /topics/{topic}/partitions/{partition}/producers/{producer}/abort" done="Aborted the transaction."
    command=${mq("txn abort", [`${topic}:${partition}`], { "--producer": producer, "--yes": true })}>
    <p>This writes an abort marker to ${topic}:${partition}, so that read_committed consumers can go on from offset ${count(open_from)}.</p>
  <//>`;

/** @param {Api.Transaction} transaction */
const stateOf = ({ state, started_ms }) => html`<${Status} tone=${TONES[state] ?? "plain"}>${state}<//>
  ${state === "Ongoing" && started_ms && html`<div class="remark">for ${duration(Math.max(Date.now() - started_ms, 0))}</div>`}`;

/** @type {import("../ui/table.js").Column<Api.Transaction>[]} */
const COLUMNS = [
  sortable(column("Transactional id", ({ id }) => html`<span class="name">${id}</span>`, "wide"), "id"),
  sortable(column("State", stateOf), "state"),
  minor(column("Partitions", partitionsOf, "wide")),
  minor(sortable(column("Coordinator", ({ coordinator }) => html`<${Broker} id=${coordinator} />`), "coordinator")),
  minor(column("Producer", ({ producer, epoch }) => html`${producer}<div class="remark muted">epoch ${epoch}</div>`)),
  minor(sortable(column("Began", ({ started_ms }) => html`<${Time} ms=${started_ms} />`), "started_ms")),
  minor(sortable(figure("Timeout", "timeout_ms", duration))),
  tools((row) => row.state === "Ongoing" && html`<${DialogButton} kind="quiet" dialog=${html`<${Abort} ...${row} />`}>Abort<//>`),
];

/** @type {import("../ui/table.js").Column<Api.HangingTransaction>[]} */
const HANGING_COLUMNS = [
  column("Partition", partitionLink, "wide"),
  column("Producer", ({ producer, id }) => html`${producer} <${Muted}>${id}<//>`),
  minor(figure("Blocks from offset", "open_from")),
  minor(column("Last write", ({ last_ms }) => html`<${Time} ms=${last_ms} />`)),
  tools((row) => html`<${DialogButton} kind="quiet" dialog=${html`<${AbortHanging} ...${row} />`}>Abort<//>`),
];

/** It appears only if there are any. The search asks every partition, so it runs seldom. */
function Hanging() {
  const rows = useQuery("GET /hanging-transactions", { older_than_ms: HANGING_AFTER_MS }, { everyMs: 30000 }).data?.items ?? [];
  return (
    rows.length > 0 &&
    html`<${Card} title="Hanging transactions" note="No coordinator will end them.">
      <${Table} columns=${HANGING_COLUMNS} rows=${rows} />
    <//>`
  );
}

export function Transactions() {
  const { state } = usePlace().query;
  const actions = html`<${Switch} label="Show" options=${{ "": "All", Ongoing: "Open" }} value=${state ?? ""}
    onChange=${(state) => setQuery({ state })} />
    <${FilterBox} label="Filter ids" />`;
  const empty = html`<${Empty} icon=${ArrowLeftRight} title=${state ? "No transaction is open" : "No transactions"} />`;
  return html`<${Page} title="Transactions" actions=${actions} command=${mq("txn list", [], { "--state": state })}>
    <${Hanging} />
    <${Card}><${List} route="GET /transactions" fields=${{ contains: useFilter(), state }} columns=${COLUMNS} empty=${empty} /><//>
  <//>`;
}
