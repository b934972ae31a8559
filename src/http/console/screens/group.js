// One consumer group: its lag, the findings about it, its members and its rebalances.
import { RotateCcw, Trash2, UserRoundX } from "lucide";
import { useRef } from "preact/hooks";
import { mq } from "../lib/command.js";
import { compact, count, counted, rate, seconds, UNKNOWN } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { RecentChanges } from "../parts/undo.js";
import { Badge, Muted, Name, Time } from "../ui/basics.js";
import { Chart } from "../ui/chart.js";
import { DialogButton } from "../ui/dialog.js";
import { concernsOf, FindingsCard, useFindings } from "../ui/findings.js";
import { Card, Columns, Page, Stat, Stats, Tabs } from "../ui/layout.js";
import { Prose } from "../ui/prose.js";
import { Loaded } from "../ui/states.js";
import { column, figure, List, minor, sortable, Table, tools } from "../ui/table.js";
import { DeleteGroup, RemoveMember, ResetGroup } from "./group_actions.js";
import { GroupHistory } from "./group_history.js";
import { GroupLocks } from "./group_locks.js";
import { GroupState, GroupType, isLate, knownLag, LAG_COLUMNS, Severity } from "./groups.js";
import { partitionColumn } from "./partition.js";

/** @typedef {{group: Api.Result<"GET /groups/{group}">}} Props */

const STEADY_WORK_SECONDS = 10; // two commits of a consumer with default settings
const STEADY_RATE_SHARE = 0.1;
const CURVE_MS = 3600000;

/** @type {import("../ui/table.js").Column<Api.Item<"GET /groups/{group}/lag">>[]} */
const PARTITION_COLUMNS = [
  partitionColumn,
  minor(sortable(column(
    "Member",
    ({ member, problem }) =>
      html`<${Muted}><${Prose} text=${member ?? "none"} /><//> ${problem && html`<span class="toned warn">${problem}</span>`}`,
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

/**
 * A new coordinator has no earlier samples. Those that the screen has shown stay, and a gap follows them.
 * @param {string} group
 * @param {Pick<Api.LagPoint, "time_ms" | "lag" | "lag_seconds">[]} [points]
 */
function useKeptPoints(group, points = []) {
  const kept = useRef({ group, points });
  const known = kept.current.group === group ? kept.current.points : [];
  if (!points.length) return known;
  const first = points[0].time_ms;
  const earlier = known.filter(({ time_ms }) => time_ms < first && time_ms > points[points.length - 1].time_ms - CURVE_MS);
  const gap = earlier.length && earlier.at(-1) === known.at(-1) ? [{ time_ms: first - 1, lag: null, lag_seconds: null }] : [];
  kept.current = { group, points: [...earlier, ...gap, ...points] };
  return kept.current.points;
}

/** @param {{group: string}} props */
function Curves({ group }) {
  const query = useQuery("GET /groups/{group}/curve", { group });
  const points = useKeptPoints(group, query.data?.points);
  const card = (title, curves, format) =>
    html`<${Card} title=${title}>
      <${Loaded} query=${query}>${() => html`<${Chart} points=${points} curves=${curves} format=${format} />`}<//>
    <//>`;
  return html`<${Columns}>
    ${card("Lag in records", { Lag: "lag" }, compact)}${card("Lag in time", { "Oldest unread record": "lag_seconds" }, seconds)}
  <//>`;
}

/**
 * A group that keeps up lags by what it has not committed yet. Its two rates differ only by noise, so they give no time to catch up.
 * @param {Props["group"]} group
 */
function isSteady(group) {
  const { lag, consume_rate, produce_rate } = group;
  if (!consume_rate || lag === null || produce_rate === null || isLate(group)) return false;
  return lag <= STEADY_WORK_SECONDS * consume_rate || Math.abs(consume_rate - produce_rate) <= STEADY_RATE_SHARE * produce_rate;
}

/** @param {Props["group"]} group Returns a figure and its note. */
function progressOf(group) {
  if (group.unknown_partitions > 0) return [UNKNOWN];
  if (group.lag === 0) return ["Caught up"];
  if (group.lag === null || group.consume_rate === null) return [UNKNOWN];
  if (isSteady(group)) return ["Keeps up"];
  return group.catch_up_seconds === null ? ["Stays behind", "at these rates"] : [seconds(group.catch_up_seconds), "to catch up"];
}

/** @param {Props & {findings: import("../lib/query.js").Query}} props */
function Lag({ group, findings }) {
  const [progress, note] = progressOf(group);
  const fields = { group: group.group };
  return html`
    <${Stats}>
      <${Stat} label="Lag" note=${group.unknown_partitions > 0 && `Without ${counted(group.unknown_partitions, "partition")}`}>
        ${count(knownLag(group).lag)}
      <//>
      <${Stat} label="Behind by" tone=${isLate(group) && "warn"}>${seconds(knownLag(group).lag_seconds)}<//>
      <${Stat} label="Produced">${rate(group.produce_rate)}<//>
      <${Stat} label="Consumed">${rate(group.consume_rate)}<//>
      <${Stat} label="Progress" note=${note}>${progress}<//>
    <//>
    <${Curves} ...${fields} />
    <${FindingsCard} query=${findings} command=${mq("explain group", [group.group])} />
    ${group.type === "share" && html`<${GroupLocks} ...${fields} />`}
    <${Card} title="Partitions">
      <${List} route="GET /groups/{group}/lag" fields=${fields} columns=${group.type === "share" ? SHARE_COLUMNS : PARTITION_COLUMNS}
        empty="No offset is committed" />
    <//>
  `;
}

/** @param {Props} props */
function Members({ group }) {
  /** @type {import("../ui/table.js").Column<Props["group"]["members"][number]>[]} */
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
  const findings = useFindings(group ? "GET /explain/group/{group}" : null, { group: id });
  const [worst] = concernsOf(findings.data?.findings ?? []);
  const actions = html`
    <${DialogButton} icon=${RotateCcw} dialog=${html`<${ResetGroup} group=${group} />`}>Reset offsets<//>
    <div class="apart"><${DialogButton} kind="risky" icon=${Trash2} dialog=${html`<${DeleteGroup} group=${id} />`}>Delete<//></div>
  `;
  return html`<${Page} title=${id} parents=${[["Groups", ["groups"]]]} command=${mq(TABS[current].command, [id])}
    badges=${group && html`<${GroupState} state=${group.state} worst=${worst} /><${Severity} worst=${worst} />
      <${GroupType} type=${group.type} /><${Badge}>${counted(group.member_count, "member")}<//>`}
    actions=${group && actions}>
    <${Tabs} base=${["groups", id]} tabs=${TABS} current=${current} />
    <${Loaded} query=${query}>${() => html`<${TABS[current].view} group=${group} findings=${findings} />`}<//>
    ${current === "lag" &&
      html`<${RecentChanges} title="Resets and deletions" fields=${{ subject: `group:${id}`, kind: ["offsets-changed", "group-deleted"] }} />`}
  <//>`;
}
