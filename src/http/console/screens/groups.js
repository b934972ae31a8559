// The list of consumer groups.
import { UsersRound } from "lucide";
import { mq } from "../lib/command.js";
import { count, counted, seconds } from "../lib/format.js";
import { html } from "../lib/html.js";
import { link } from "../lib/router.js";
import { RecentChanges } from "../parts/undo.js";
import { Badge, Broker, Muted, Name, Status } from "../ui/basics.js";
import { concernsOf, toneOf, useFindings } from "../ui/findings.js";
import { Card, Page } from "../ui/layout.js";
import { Prose } from "../ui/prose.js";
import { Empty } from "../ui/states.js";
import { column, figure, FilterBox, List, minor, sortable, useFilter } from "../ui/table.js";

/** @typedef {{lag: number | null, lag_seconds: number | null, unknown_partitions?: number}} Lag Of a group or one of its partitions. */

const TOPICS_SHOWN = 3;
const LATE_SECONDS = 60;

/** @param {{state: string, worst?: Api.Finding}} props The group's worst problem or warning decides the color, if it has one. */
export const GroupState = ({ state, worst }) =>
  html`<${Status} tone=${worst ? toneOf(worst) : ({ Stable: "good", Empty: "plain" }[state] ?? "warn")}>${state}<//>`;

/** @param {{worst?: Api.Finding}} props */
export const Severity = ({ worst }) => worst && html`<${Badge} tone=${toneOf(worst)} title=${worst.cause}>${worst.severity}<//>`;

/** @param {{type: string}} props Ordinary consumer groups have no badge. */
export const GroupType = ({ type }) => ["share", "streams"].includes(type) && html`<${Badge} tone="info">${type}<//>`;

/** @param {Lag} row */
export const isLate = (row) => (row.lag_seconds ?? 0) >= LATE_SECONDS;

/** @type {<Row extends Lag>(row: Row) => Row} A sum of zero says nothing while the lag of a partition is unknown. */
export const knownLag = (row) => (row.lag === 0 && row.unknown_partitions ? { ...row, lag: null, lag_seconds: null } : row);

/** @type {import("../ui/table.js").Column<Lag>[]} */
export const LAG_COLUMNS = [
  sortable(column("Lag", (row) => html`<span class=${row.lag ? "" : "muted"}>${count(knownLag(row).lag)}</span>`, "number"), "lag"),
  sortable(column(
    "Behind by",
    (row) => html`<span class=${isLate(row) ? "toned warn" : row.lag ? "" : "muted"}>${seconds(knownLag(row).lag_seconds)}</span>`,
    "number",
  ), "lag_seconds"),
];

/** @param {Api.ListedGroup} group */
const topicsOf = ({ topics }) =>
  html`<div class="row">
    ${topics.slice(0, TOPICS_SHOWN).map((topic) => html`<a href=${link(["topics", topic])}>${topic}</a>`)}
    ${topics.length > TOPICS_SHOWN && html`<${Muted}>and ${topics.length - TOPICS_SHOWN} more<//>`}
  </div>`;

/** @type {(row: Api.ListedGroup, concerns: Api.Finding[]) => import("../lib/html.js").Content} */
const nameOf = ({ group, type }, [worst, ...others]) =>
  html`<div class="row"><${Name} to=${["groups", group]} /><${GroupType} type=${type} /><${Severity} worst=${worst} /></div>
    ${worst && html`<div class="remark">
      <${Prose} text=${worst.summary} /> ${others.length > 0 && html`<${Muted}>And ${counted(others.length, "more finding")}.<//>`}
    </div>`}`;

/** @type {(finding: Api.Finding, group: Api.ListedGroup) => boolean} A sweep lists a stalled transaction in place of the groups behind it. */
const isAbout = ({ cause, subject, involves = [subject] }, { group, topics, lag }) =>
  ["transaction-open", "transaction-hanging"].includes(cause)
    ? lag !== 0 && involves.some(({ kind, name }) => kind === "topic" && topics.includes(name))
    : subject.kind === "group" && subject.name === group;

/** @type {(concernsAbout: (row: Api.ListedGroup) => Api.Finding[]) => import("../ui/table.js").Column<Api.ListedGroup>[]} */
const columnsOf = (concernsAbout) => [
  sortable(column("Group", (row) => nameOf(row, concernsAbout(row)), "wide"), "group"),
  minor(sortable(column("State", (row) => html`<${GroupState} state=${row.state} worst=${concernsAbout(row)[0]} />`), "state")),
  minor(column("Topics", topicsOf, "wide")),
  minor(sortable(column("Coordinator", ({ coordinator }) => html`<${Broker} id=${coordinator} />`), "coordinator")),
  minor(sortable(figure("Members", "member_count"))),
  ...LAG_COLUMNS,
];
const NONE = html`<${Empty} icon=${UsersRound} title="No groups"><p>A group appears when a consumer joins it or commits an offset.</p><//>`;

/** @param {{fields: Api.Arguments<"GET /groups">}} props */
export function GroupList({ fields }) {
  const { data, problem } = useFindings("GET /explain");
  const concerns = concernsOf(problem ? [] : (data?.findings ?? []));
  const columns = columnsOf((group) => concerns.filter((finding) => isAbout(finding, group)));
  const gap = problem
    ? "The findings about these groups are unknown."
    : data && data.omitted > 0 && `Without ${counted(data.omitted, "finding")} of lower rank. Open a group to see all of its own.`;
  return html`<${List} route="GET /groups" fields=${fields} columns=${columns} empty=${NONE} />
    ${gap && html`<p class="partial" title=${problem?.message}>${gap}</p>`}`;
}

export const Groups = () =>
  html`<${Page} title="Groups" actions=${html`<${FilterBox} label="Filter groups" />`} command=${mq("group list")}>
    <${Card}><${GroupList} fields=${{ contains: useFilter() }} /><//>
    <${RecentChanges} title="Deleted groups" fields=${{ kind: ["group-deleted"] }} />
  <//>`;
