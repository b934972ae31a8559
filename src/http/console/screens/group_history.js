// The timeline of a group: its rebalances, and its members as they came and went.
import { duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { usePages, useQuery } from "../lib/query.js";
import { Badge, Muted, Time } from "../ui/basics.js";
import { Card, Legend } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, figure, Pager, Table } from "../ui/table.js";
import { Timeline, TIMELINE_WINDOWS } from "../ui/timeline.js";
import { useWindow, WindowSwitch } from "../ui/window.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const LANES_MAX = 16;
const LEGEND = { Rebalance: "warn", Member: "in-sync", "Removed by a timeout": "bad" };

/** @param {Fields[]} members Present and past ones. A client that joins again continues its lane. */
function memberLanes(members) {
  /** @type {(import("../ui/timeline.js").Lane)[]} */
  const lanes = [];
  for (const member of members.toSorted((a, b) => (a.joined_ms ?? 0) - (b.joined_ms ?? 0))) {
    const label = member.instance ?? member.client_id;
    const [from, to] = [member.joined_ms ?? -Infinity, member.time_ms ?? Infinity];
    let lane = lanes.find((lane) => lane.label === label && lane.bars.every((bar) => bar.to <= from));
    if (!lane) lanes.push((lane = { label, bars: [] }));
    lane.bars.push({ from, to, kind: "in-sync", text: `${member.id ?? member.member} on ${member.host}` });
    if (member.cause && member.cause !== "left") lane.bars.push({ from: to, to, kind: "bad", text: member.cause });
  }
  return lanes;
}

/** @param {Api.Item<"GET /groups/{group}/history">} rebalance */
const rebalanceBar = ({ began_ms, ended_ms, reason }) => ({ from: began_ms, to: ended_ms ?? Infinity, kind: "warn", text: reason });

/** @type {import("../ui/table.js").Column<Api.Item<"GET /groups/{group}/history">>[]} */
const COLUMNS = [
  column("Began", ({ began_ms }) => html`<${Time} ms=${began_ms} />`),
  column("Why", ({ reason }) => reason, "wide"),
  figure("Generation", "generation"),
  figure("Members", "members"),
  column(
    "Took",
    ({ began_ms, ended_ms }) => (ended_ms === null ? html`<${Badge} tone="warn">in progress<//>` : duration(ended_ms - began_ms)),
    "number",
  ),
];

/** @param {{group: Api.Result<"GET /groups/{group}">}} props */
export function GroupHistory({ group: { group, members } }) {
  const route = "GET /groups/{group}/history";
  const history = useQuery(route, { group, limit: 200 });
  const pages = usePages(route, { group }, 10);
  const since = Date.now() - useWindow(TIMELINE_WINDOWS);
  const draw = ({ items, departures }) => {
    const lanes = memberLanes([...members, ...departures.filter(({ time_ms }) => time_ms >= since)]);
    return html`<${Timeline} lanes=${[{ label: html`<b>Rebalances</b>`, bars: items.map(rebalanceBar) }, ...lanes.slice(0, LANES_MAX)]} />
      ${lanes.length > LANES_MAX && html`<p><${Muted}>${lanes.length - LANES_MAX} more members are not drawn.<//></p>`}`;
  };
  return html`<${Card} title="Rebalances" actions=${html`<${Legend} entries=${LEGEND} /><${WindowSwitch} choices=${TIMELINE_WINDOWS} />`}>
    <${Loaded} query=${history}>${draw}<//>
    ${pages.data &&
      html`<${Table} columns=${COLUMNS} rows=${pages.data.items} empty="No rebalance is recorded" /><${Pager} pages=${pages} />`}
  <//>`;
}
