// The list of consumer groups.
import { UsersRound } from "lucide";
import { mq } from "../lib/command.js";
import { count, seconds } from "../lib/format.js";
import { html } from "../lib/html.js";
import { link } from "../lib/router.js";
import { Badge, Broker, Muted, Name, Status } from "../ui/basics.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, figure, FilterBox, List, minor, sortable, useFilter } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const TOPICS_SHOWN = 3;
const LATE_SECONDS = 60;

/** @param {{state: string}} props */
export const GroupState = ({ state }) => html`<${Status} tone=${{ Stable: "good", Empty: "plain" }[state] ?? "warn"}>${state}<//>`;

/** @param {{type: string}} props Ordinary consumer groups have no badge. */
export const GroupType = ({ type }) => ["share", "streams"].includes(type) && html`<${Badge} tone="info">${type}<//>`;

/** @param {Fields} row A group or one of its partitions. */
export const isLate = (row) => row.lag_seconds >= LATE_SECONDS;

export const LAG_COLUMNS = [
  sortable(column("Lag", ({ lag }) => html`<span class=${lag ? "" : "muted"}>${count(lag)}</span>`, "number"), "lag"),
  sortable(column(
    "Behind by",
    (row) => html`<span class=${isLate(row) ? "toned warn" : row.lag ? "" : "muted"}>${seconds(row.lag_seconds)}</span>`,
    "number",
  ), "lag_seconds"),
];

/** @param {Fields} group */
const topicsOf = ({ topics }) =>
  html`<div class="row">
    ${topics.slice(0, TOPICS_SHOWN).map((topic) => html`<a href=${link(["topics", topic])}>${topic}</a>`)}
    ${topics.length > TOPICS_SHOWN && html`<${Muted}>and ${topics.length - TOPICS_SHOWN} more<//>`}
  </div>`;

/** @param {Fields} row */
const nameOf = ({ group, type }) => html`<div class="row"><${Name} to=${["groups", group]} /><${GroupType} type=${type} /></div>`;

const COLUMNS = [
  sortable(column("Group", nameOf, "wide"), "group"),
  minor(sortable(column("State", ({ state }) => html`<${GroupState} state=${state} />`), "state")),
  minor(column("Topics", topicsOf, "wide")),
  minor(sortable(column("Coordinator", ({ coordinator }) => html`<${Broker} id=${coordinator} />`), "coordinator")),
  minor(sortable(figure("Members", "member_count"))),
  ...LAG_COLUMNS,
];
const NONE = html`<${Empty} icon=${UsersRound} title="No groups"><p>A group appears when a consumer joins it or commits an offset.</p><//>`;

/** @param {{fields: Fields}} props */
export const GroupList = ({ fields }) => html`<${List} route="GET /groups" fields=${fields} columns=${COLUMNS} empty=${NONE} />`;

export const Groups = () =>
  html`<${Page} title="Groups" actions=${html`<${FilterBox} label="Filter groups" />`} command=${mq("group list")}>
    <${Card}><${GroupList} fields=${{ contains: useFilter() }} /><//>
  <//>`;
