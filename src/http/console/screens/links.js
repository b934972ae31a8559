// The links that copy other clusters, and one link with its tabs.
import { Cable, Trash2 } from "lucide";
import { mq, withBroker } from "../lib/command.js";
import { byteRate, count, counted, duration, exactBytes, UNKNOWN } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { go } from "../lib/router.js";
import { Badge, Broker, Command, Name, Status } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Card, Page, Stat, Stats, Tabs } from "../ui/layout.js";
import { Empty, Loaded, Notice } from "../ui/states.js";
import { column, figure, List, minor, Table, tools } from "../ui/table.js";

/** @typedef {Api.Link | Api.LinkedTopic | Api.LinkedPartition} Copied */
/**
 * @template Row
 * @typedef {import("../ui/table.js").Column<Row>} Column
 */

const TONES = { following: "info", stopped: "bad", promoted: "good", returning: "warn", waiting: "warn", moved: "good" };

/** @param {Copied} row Only a copy has a lag. */
const isCopy = (row) => ["following", "stopped"].some((state) => ("state" in row ? row.state === state : row.states[state]));

/** @type {(row: Copied, field: "lag_records" | "lag_ms" | "time_left_ms" | "since_contact_ms", format: import("../lib/format.js").Format) => string} */
const measured = (row, field, format) => (!isCopy(row) ? UNKNOWN : row[field] == null ? "unknown" : format(row[field]));

/** @type {Record<string, (row: Copied) => string>} */
const PROGRESS = {
  Lag: (row) => measured(row, "lag_records", count),
  Behind: (row) => measured(row, "lag_ms", duration),
  "Time left": (row) => measured(row, "time_left_ms", duration),
};
const PROGRESS_COLUMNS = Object.entries(PROGRESS).map(([title, cell]) => ({ ...column(title, cell, "number"), isMinor: title !== "Lag" }));
/** @type {Column<{state: string}>} */
const STATE_COLUMN = column("State", ({ state }) => html`<${Status} tone=${TONES[state] ?? "plain"}>${state}<//>`);

/** @param {Api.LinkProblem} row */
const problemOf = ({ problem, next }) => problem && html`${problem}${next && html`<${Command} text=${withBroker(next)} />`}`;

/** @param {Api.Link} link */
const stateBadges = ({ states }) =>
  Object.entries(states).map(([state, topics]) => html`<${Badge} tone=${TONES[state]}>${count(topics)} ${state}<//>`);

/** @param {{link: string, group: string}} props */
const Release = ({ link, group }) =>
  html`<${Action} destructive title="Release the group ${group}?" verb="Release" route="POST /links/{link}/release"
    fields=${{ link, groups: [group] }} command=${mq("link release", [group], { "--link": link })} done="Released the group ${group}.">
    <p>Its members can join here at once, and its offsets are no longer copied. If it still runs at the source, records are read twice.</p>
  <//>`;

/** @param {Api.Result<"DELETE /links/{link}">} dryRun */
const showDeletion = ({ topics, unpromoted_topics }) =>
  html`<p>It has ${counted(topics.length, "topic")}.</p>
    ${unpromoted_topics > 0 && html`<p><b>Both clusters will take writes to ${counted(unpromoted_topics, "unpromoted topic")}.</b></p>`}`;

/** @param {{link: string}} props */
const DeleteLink = ({ link }) =>
  html`<${Action} destructive title="Delete the link ${link}?" verb="Delete" route="DELETE /links/{link}" fields=${{ link }} retype=${link}
    preview=${showDeletion} command=${mq("link delete", [link])} done="Deleted the link ${link}." onDone=${() => go("#/links")}>
    <p>Its topics keep their records and become writable. Nothing more is copied, and they can no longer return to the source.</p>
  <//>`;

/** @type {Column<Api.LinkedTopic>[]} */
const TOPIC_COLUMNS = [
  column("Topic", ({ topic }) => html`<${Name} to=${["topics", topic]} />`, "wide"),
  STATE_COLUMN,
  minor(figure("Partitions", "partitions")),
  ...PROGRESS_COLUMNS,
  minor(column("Problem", problemOf, "wide")),
];

/** @type {Column<Api.LinkedPartition>[]} */
const PARTITION_COLUMNS = [
  column("Partition", ({ topic, partition }) => html`<${Name} to=${["topics", topic, "partitions", partition]}>${topic}:${partition}<//>`, "wide"),
  minor(column("Leader", ({ leader }) => html`<${Broker} id=${leader} />`)),
  figure("End", "end"),
  minor(figure("End at the source", "source_end")),
  minor(figure("Verified", "verified_end")),
  ...PROGRESS_COLUMNS,
  minor(column("Problem", ({ problem }) => problem, "wide")),
];

/** @type {(link: string) => Column<Api.LinkedGroup>[]} */
const groupColumns = (link) => [
  column("Group", ({ group }) => html`<${Name} to=${["groups", group]} />`, "wide"),
  STATE_COLUMN,
  minor(column("At the source", ({ source_state }) => source_state)),
  column("Waits for", ({ waits_for }) => waits_for, "wide"),
  tools(({ group, state }) =>
    state !== "moved" && html`<${DialogButton} kind="quiet" dialog=${html`<${Release} link=${link} group=${group} />`}>Release<//>`),
];

/** @type {Column<Api.NotCopied>[]} */
const OMISSION_COLUMNS = [
  column("Kind", ({ kind }) => kind),
  column("Name", ({ name }) => name, "wide"),
  column("Reason", ({ reason }) => reason, "wide"),
];

/** @param {Api.Link} link */
function omissions({ not_copied, missing_rights, missing_users, access_differences }) {
  if (!not_copied) return html`<${Empty} title="Unknown"><p>No broker has read the source yet.</p><//>`;
  const rows = [
    ...(missing_rights ?? []).map((name) => ({ kind: "permission", name, reason: "the link's login lacks it at the source" })),
    ...(missing_users ?? []).map((name) => ({ kind: "user", name, reason: "passwords cannot be copied; add the user here" })),
    ...(access_differences ?? []).map((reason) => ({ kind: "access", name: "", reason })),
    ...not_copied,
  ];
  return html`<${Table} columns=${OMISSION_COLUMNS} rows=${rows} empty="The link leaves nothing out" />`;
}

/** @type {(route: string, link: string, columns: Column<any>[]) => unknown} */
const list = (route, link, columns) =>
  html`<${List} key=${route} route=${route} fields=${{ link }} columns=${columns} empty="The link has none" />`;

/** @type {Record<string, {label: string, view: (link: Api.Link) => unknown}>} */
const TABS = {
  topics: { label: "Topics", view: ({ name }) => list("GET /links/{link}/topics", name, TOPIC_COLUMNS) },
  partitions: { label: "Partitions", view: ({ name }) => list("GET /links/{link}/partitions", name, PARTITION_COLUMNS) },
  groups: { label: "Groups", view: ({ name }) => list("GET /links/{link}/groups", name, groupColumns(name)) },
  omitted: { label: "Not copied", view: omissions },
};

/** @param {{path: string[]}} props */
export function Link({ path: [name, given] }) {
  const query = useQuery("GET /links/{link}", { link: name });
  const tab = Object.hasOwn(TABS, given) ? given : "topics";
  const deletion = html`<${DeleteLink} link=${name} />`;
  const remove = html`<${DialogButton} kind="risky" icon=${Trash2} dialog=${deletion}>Delete<//>`;
  /** @param {Api.Link} link */
  const content = (link) => html`
    ${link.problems.length > 0 && html`<${Notice}>${link.problems.map(({ problem, next }) => html`<p>${problem}${next && html`; next: <code>${withBroker(next)}</code>`}</p>`)}<//>`}
    <${Stats}>
      ${Object.entries(PROGRESS).map(([label, value]) => html`<${Stat} label=${label}>${value(link)}<//>`)}
      <${Stat} label="Copying" note=${link.rate > 0 && `up to ${exactBytes(link.rate)}/s a broker`}>${byteRate(link.bytes_per_second)}<//>
      <${Stat} label="Since the last contact">${measured(link, "since_contact_ms", duration)}<//>
    <//>
    <${Tabs} base=${["links", name]} tabs=${TABS} current=${tab} />
    <${Card}>${TABS[tab].view(link)}<//>
  `;
  return html`<${Page} title=${name} parents=${[["Links", ["links"]]]} badges=${query.data && stateBadges(query.data)}
    actions=${query.data && remove} command=${mq("link status", [name], { "--partitions": tab === "partitions" })}>
    <${Loaded} quiet query=${query}>${content}<//>
  <//>`;
}

/** @type {Column<Api.Link>[]} */
const LINK_COLUMNS = [
  column("Link", ({ name }) => html`<${Name} to=${["links", name]} />`),
  minor(column("Source cluster", ({ source_cluster }) => source_cluster)),
  column("Topics", (link) => html`<div class="row">${stateBadges(link)}</div>`, "wide"),
  ...PROGRESS_COLUMNS,
  minor(column("Problem", ({ problems }) => problems[0]?.problem, "wide")),
];

export function Links() {
  const empty = html`<${Empty} icon=${Cable} title="No links">
    <p>A link copies Kafka or another mq into this cluster, with the same offsets.</p>
    <code>mq help migration</code>
  <//>`;
  return html`<${Page} title="Links" command=${mq("link list")}>
    <${Card}><${List} route="GET /links" columns=${LINK_COLUMNS} empty=${empty} /><//>
  <//>`;
}
