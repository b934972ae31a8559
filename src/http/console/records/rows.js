// The table of records that the pages, the search and the live tail share.
import { count, counted } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { setQuery } from "../lib/router.js";
import { Badge, Time } from "../ui/basics.js";
import { Notice } from "../ui/states.js";
import { Decoding } from "./decoded.js";
import { Brief, briefText, Matches } from "./value.js";

export const PAGE_RECORDS = 50;
export const ROW_BYTES = 300; // more than a row can show
const BADGE_CHARACTERS = 10;
const CHARACTER_EM = 0.61;

/** @param {{record: Api.Record}} props */
const Row = ({ record: { partition, offset, ts, key, value, headers = [], cut, decoded, matches, not_numbers } }) =>
  html`<tr onClick=${() => getSelection()?.isCollapsed !== false && setQuery({ record: `${partition}:${offset}` })}>
    <td><${Time} exact ms=${ts} /></td>
    <td class="number">${partition}</td>
    <td class="number">
      <button type="button" class="name" aria-label="Open offset ${offset} of partition ${partition}">${offset}</button>
    </td>
    <td title=${key ? briefText(key) : undefined}><${Brief} value=${key} wholeBytes=${cut?.key_bytes} note=${decoded?.key} /></td>
    <td>
      <${Brief} value=${value} wholeBytes=${cut?.value_bytes} note=${decoded?.value} /><${Matches} matches=${matches} />
      ${not_numbers?.map((path) => html`<${Badge} tone="warn">${path} is not a number<//>`)}
    </td>
    <td class="number muted">${headers.length > 0 && count(cut?.header_count ?? headers.length)}</td>
  </tr>`;

/** @param {{errors?: Api.PartitionError[], deleted?: number, unstable?: number}} props What a read lacks: partitions and offsets. */
export function Gaps({ errors = [], deleted = 0, unstable = 0 }) {
  const partitions = errors.slice(0, 20).map(({ partition }) => partition);
  return html`
    ${errors.length > 0 && html`<${Notice}>The records of partition ${partitions.join(", ")} are missing: ${errors[0].message}<//>`}
    ${deleted > 0 && html`<${Notice}>${counted(deleted, "offset")} of this range had been deleted.<//>`}
    ${unstable > 0 && html`<${Notice}>An open transaction holds back ${counted(unstable, "offset")} at the end of the topic.<//>`}
  `;
}

/** @param {{records: Api.Record[]}} props */
export function NotNumbers({ records }) {
  const odd = records.filter((record) => record.not_numbers);
  const paths = [...new Set(odd.flatMap((record) => record.not_numbers))].join(" or ");
  return (
    odd.length > 0 &&
    html`<${Notice}>
      In ${counted(odd.length, "hit")}, ${paths} is not a number. As in jq, a missing field, null, false and true are less than every
      number, and text, arrays and objects are greater.
    <//>`
  );
}

/** @type {(records: Api.Record[], part: "key" | "value") => string} The width, in the font of code, that shows this part of every record. */
function widthOf(records, part) {
  const lengths = records.map(({ [part]: bytes, decoded, cut }) => {
    const badges = [bytes?.base64, decoded?.[part], cut?.[`${part}_bytes`]].filter(Boolean);
    return (bytes ? briefText(bytes).length : 0) + badges.length * BADGE_CHARACTERS;
  });
  return `${Math.max("empty".length, ...lengths) * CHARACTER_EM}em`;
}

/** @param {{records: Api.Record[], undecoded?: number}} props */
export const Rows = ({ records, undecoded }) => html`
  <${Decoding} records=${records} count=${undecoded} />
  ${
    records.length > 0 &&
    html`<div class="scroller record-list">
    <table class=${classes("records", !records.some(({ headers }) => headers?.length) && "no-headers")}
      style=${{ "--keys": widthOf(records, "key"), "--values": widthOf(records, "value") }}>
      <thead>
        <tr>
          <th>Time</th><th class="number">Partition</th><th class="number">Offset</th>
          <th>Key</th><th>Value</th><th class="number">Headers</th>
        </tr>
      </thead>
      <tbody>${records.map((record) => html`<${Row} key="${record.partition}:${record.offset}" record=${record} />`)}</tbody>
    </table>
  </div>`
  }
`;
