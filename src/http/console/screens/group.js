// One consumer group: its lag, the findings about it, its members and its rebalances.
import { RotateCcw, Trash2, UserRoundX } from "lucide";
import { mq } from "../lib/command.js";
import { compact, count, counted, rate, seconds } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { Badge, Muted, Name, Time } from "../ui/basics.js";
import { Chart } from "../ui/chart.js";
import { DialogButton } from "../ui/dialog.js";
import { Findings } from "../ui/findings.js";
import { Card, Columns, Page, Stat, Stats, Tabs } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, figure, List, minor, sortable, Table, tools } from "../ui/table.js";
import { DeleteGroup, RemoveMember, ResetGroup } from "./group_actions.js";
import { GroupHistory } from "./group_history.js";
import { GroupLocks } from "./group_locks.js";
import { GroupState, GroupType, isLate, LAG_COLUMNS } from "./groups.js";
import { partitionColumn } from "./partition.js";

/** @typedef {{group: import("../lib/api.js").Fields}} Props */

const PARTITION_COLUMNS = [
  partitionColumn,
  minor(sortable(column(
    "Member",
    ({ member, problem }) => html`<${Muted}>${member ?? "none"}<//> ${problem && html`<span class="toned warn">${problem}</span>`}`,
    "wide",
  ), "member")),
  minor(column("Last commit", ({ committed_ms }) => html`<${Time} ms=${committed_ms} />`)),
  minor(sortable(column(
    "Committed",
    ({ topic, partition, committed }) =>
      committed === null
        ? null
        : html`<a title="Show the next records" href=${link(["topics", topic, "messages"], { partition, to: "offset", offset: committed })}>
          ${count(committed)}
        </a>`,
    "number",
  ), "committed")),
  minor(sortable(figure("End", "end"))),
  ...LAG_COLUMNS,
];

// A partition of a share group has several members. Its position is the first unfinished offset.
const SHARE_COLUMNS = PARTITION_COLUMNS.filter(({ title }) => !["Member", "Last commit"].includes(title)).map((each) =>
  each.sort === "committed" ? { ...each, title: "First unfinished" } : each,
);

/** @param {{group: string}} props */
function Curves({ group }) {
  const query = useQuery("GET /groups/{group}/curve", { group });
  const card = (title, curves, format) =>
    html`<${Card} title=${title}>
      <${Loaded} query=${query}>${({ points }) => html`<${Chart} points=${points} curves=${curves} format=${format} />`}<//>
    <//>`;
  return html`<${Columns}>
    ${card("Lag in records", { Lag: "lag" }, compact)}${card("Lag in time", { "Oldest unread record": "lag_seconds" }, seconds)}
  <//>`;
}

/** @param {Props["group"]} group */
function catchUpText({ lag, catch_up_seconds, consume_rate }) {
  if (lag === 0) return "Caught up";
  return catch_up_seconds === null && consume_rate !== null ? "Not at this rate" : seconds(catch_up_seconds);
}

/** @param {Props} props */
function Lag({ group }) {
  const fields = { group: group.group };
  return html`
    <${Stats}>
      <${Stat} label="Lag" note=${group.unknown_partitions > 0 && `Without ${counted(group.unknown_partitions, "partition")}`}>
        ${count(group.lag)}
      <//>
      <${Stat} label="Behind by" tone=${isLate(group) && "warn"}>${seconds(group.lag_seconds)}<//>
      <${Stat} label="Produced">${rate(group.produce_rate)}<//>
      <${Stat} label="Consumed">${rate(group.consume_rate)}<//>
      <${Stat} label="Catches up in">${catchUpText(group)}<//>
    <//>
    <${Curves} ...${fields} />
    <${Findings} route="GET /explain/group/{group}" fields=${fields} command=${mq("explain group", [group.group])} />
    ${group.type === "share" && html`<${GroupLocks} ...${fields} />`}
    <${Card} title="Partitions">
      <${List} route="GET /groups/{group}/lag" fields=${fields} columns=${group.type === "share" ? SHARE_COLUMNS : PARTITION_COLUMNS}
        empty="No offset is committed" />
    <//>
  `;
}

/** @param {Props} props */
function Members({ group }) {
  const columns = [
    column(
      "Client",
      ({ client_id, instance, id }) => html`<${Name} to=${["clients", client_id]} /><div class="muted">${instance ?? id}</div>`,
      "wide",
    ),
    column("Address", ({ host }) => host.replace(/^\//, "")),
    column(
      "Assigned",
      ({ assigned }) => assigned.map(({ topic, partitions }) => html`<div>${topic}: <${Muted}>${partitions.join(", ")}<//></div>`),
      "wide",
    ),
    column(
      "Last heartbeat",
      ({ heartbeat_ms, awaited }) => html`<${Time} ms=${heartbeat_ms} /> ${awaited && html`<${Badge} tone="warn">${awaited} awaited<//>`}`,
    ),
    tools(
      ({ id }) =>
        html`<${DialogButton} kind="quiet" icon=${UserRoundX} label="Remove the member"
          dialog=${html`<${RemoveMember} group=${group.group} member=${id} />`} />`,
    ),
  ];
  const note = [`${group.type} protocol`, group.protocol, `generation ${group.generation}`, `coordinated by broker ${group.coordinator}`]
    .filter(Boolean)
    .join(", ");
  return html`
    <${Card} title="Members" note=${note}><${Table} columns=${columns} rows=${group.members} empty="No consumer is connected" /><//>
    <${GroupHistory} group=${group} />
  `;
}

const TABS = {
  lag: { label: "Lag", view: Lag, command: "group lag" },
  members: { label: "Members and rebalances", view: Members, command: "group history" },
};

/** @param {{path: string[]}} props */
export function Group({ path: [id, tab] }) {
  const query = useQuery("GET /groups/{group}", { group: id });
  const current = Object.hasOwn(TABS, tab) ? tab : "lag";
  const group = query.data;
  const actions = html`
    <${DialogButton} icon=${Trash2} dialog=${html`<${DeleteGroup} group=${id} />`}>Delete<//>
    <${DialogButton} icon=${RotateCcw} dialog=${html`<${ResetGroup} group=${group} />`}>Reset offsets<//>
  `;
  return html`<${Page} title=${id} parents=${[["Groups", ["groups"]]]} command=${mq(TABS[current].command, [id])}
    badges=${group && html`<${GroupState} state=${group.state} /><${GroupType} type=${group.type} />
      <${Badge}>${counted(group.member_count, "member")}<//>`}
    actions=${group && actions}>
    <${Tabs} base=${["groups", id]} tabs=${TABS} current=${current} />
    <${Loaded} query=${query}>${() => html`<${TABS[current].view} group=${group} />`}<//>
  <//>`;
}
