// The map of a partition's segments: where each one is, and which retention deletes next.
import { bytes, count, counted, sum } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { usePages } from "../lib/query.js";
import { Badge, Time } from "../ui/basics.js";
import { Card, Legend } from "../ui/layout.js";
import { Prose } from "../ui/prose.js";
import { Loaded } from "../ui/states.js";
import { column, figure, Pager, Table } from "../ui/table.js";

/** @typedef {Api.Segment & {isDue: boolean}} Segment */

const PAGE_SEGMENTS = 300;
const PLACES = { local: "Local", both: "Local and remote", remote: "Remote" };
const LEGEND = {
  Local: "local",
  "Local and remote": "both",
  Remote: "remote",
  "Deleted next": "next",
  "Due for deletion": "records-due",
  "Local copy due for deletion": "local_copy-due",
  Damaged: "bad",
};

/**
 * A segment is due if retention deletes it next and it is past the limit already.
 * @param {Api.Result<"GET /topics/{topic}/partitions/{partition}/segments">} map
 */
const segmentsOf = ({ items, retention, local_retention }) =>
  items.map((segment) => {
    const deletion = { records: retention, local_copy: local_retention }[segment.deleted_next];
    return { ...segment, isDue: ["due", "held"].includes(deletion?.state) };
  });

/** @param {Segment} segment Its CSS classes. Each write defers the deletion of the active segment, so that is not marked as the next. */
function looksOf({ damaged, place, active, deleted_next, isDue }) {
  if (damaged) return ["bad"];
  if (isDue) return [`${deleted_next}-due`];
  return deleted_next && !active ? [place, "next"] : [place];
}

/** @param {Segment[]} segments */
function legendOf(segments) {
  const used = new Set(segments.flatMap(looksOf));
  return Object.fromEntries(Object.entries(LEGEND).filter(([, look]) => used.has(look)));
}

/** @param {Segment} segment */
const offsetsOf = ({ start_offset, end_offset }) =>
  end_offset > start_offset ? `${count(start_offset)} to ${count(end_offset - 1)}` : "no records";

/** @param {Segment} segment The tone of each word that applies. */
const marksOf = ({ active, compacted, damaged, deleted_next, isDue }) =>
  [
    active && ["active", "good"],
    compacted && ["compacted", "plain"],
    damaged && ["damaged", "bad"],
    deleted_next && [deleted_next === "records" ? "deleted next" : "local copy deleted next", isDue ? "warn" : "plain"],
  ].filter((mark) => Array.isArray(mark));

/** @param {{segments: Segment[]}} props The width of a block grows with its size. */
function Blocks({ segments }) {
  const total = sum(segments.map((segment) => segment.bytes)) || 1;
  const block = (segment) =>
    html`<i class=${classes(...looksOf(segment))}
      style=${{ flexGrow: (100 * segment.bytes) / total }}
      title=${[offsetsOf(segment), bytes(segment.bytes), PLACES[segment.place], ...marksOf(segment).map(([word]) => word)].join(", ")} />`;
  return html`<div class="segments">
    <div class="blocks" role="img" aria-label=${counted(segments.length, "segment")}>${segments.map(block)}</div>
    <div class="ends muted"><span>offset ${count(segments[0]?.start_offset)}</span><span>${count(segments.at(-1)?.end_offset)}</span></div>
  </div>`;
}

/** @type {import("../ui/table.js").Column<Segment>[]} */
const COLUMNS = [
  column("Offsets", offsetsOf),
  column("Place", ({ place }) => PLACES[place]),
  column(
    "State",
    (segment) => html`<div class="row">${marksOf(segment).map(([word, tone]) => html`<${Badge} tone=${tone}>${word}<//>`)}</div>`,
    "wide",
  ),
  figure("Size", "bytes", bytes),
  column("Newest record", ({ max_timestamp_ms }) => html`<${Time} ms=${max_timestamp_ms} />`, "number"),
  column("Expires", ({ expires_ms }) => html`<${Time} ms=${expires_ms} />`, "number"),
];

/** @param {{topic: string, partition: number}} props */
export function Segments({ topic, partition }) {
  const pages = usePages("GET /topics/{topic}/partitions/{partition}/segments", { topic, partition }, PAGE_SEGMENTS);
  const note = pages.data && `${count(pages.data.total)} on broker ${pages.data.leader}`;
  const segments = pages.data ? segmentsOf(pages.data) : [];
  return html`<${Card} title="Segments" note=${note} actions=${html`<${Legend} entries=${legendOf(segments)} />`}>
    <${Loaded} query=${pages}>
      ${({ retention, local_retention }) => html`
        <${Blocks} segments=${segments} />
        <p><${Prose} text=${retention.summary} /><br /><${Prose} text=${local_retention?.summary ?? ""} /></p>
        <details><summary>Show the segments as a table</summary><${Table} columns=${COLUMNS} rows=${segments} /></details>
      `}
    <//>
    <${Pager} pages=${pages} />
  <//>`;
}
