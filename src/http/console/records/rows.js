// The table of records that the pages, the search and the live tail share.
import { count } from "../lib/format.js";
import { html } from "../lib/html.js";
import { setQuery } from "../lib/router.js";
import { Time } from "../ui/basics.js";
import { Notice } from "../ui/states.js";
import { Decoding } from "./decoded.js";
import { Brief, Matches } from "./value.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

export const PAGE_RECORDS = 50;
export const ROW_BYTES = 300; // more than a row can show

/** @param {{record: Fields}} props */
const Row = ({ record: { partition, offset, ts, key, value, headers, cut, decoded, matches } }) =>
  html`<tr onClick=${() => getSelection()?.isCollapsed !== false && setQuery({ record: `${partition}:${offset}` })}>
    <td><${Time} exact ms=${ts} /></td>
    <td class="number">${partition}</td>
    <td class="number">
      <button type="button" class="name" aria-label="Open offset ${offset} of partition ${partition}">${offset}</button>
    </td>
    <td><${Brief} value=${key} wholeBytes=${cut?.key_bytes} note=${decoded?.key} /></td>
    <td><${Brief} value=${value} wholeBytes=${cut?.value_bytes} note=${decoded?.value} /><${Matches} matches=${matches} /></td>
    <td class="number muted">${headers?.length > 0 && count(cut?.header_count ?? headers.length)}</td>
  </tr>`;

/** @param {{records: Fields[], errors?: Fields[], warnings?: string[], undecoded?: number}} props errors: the partitions that could not be read */
export const Rows = ({ records, errors = [], warnings = [], undecoded }) => html`
  ${warnings.map((text) => html`<${Notice}>${text}<//>`)}
  <${Decoding} records=${records} count=${undecoded} />
  ${
    errors.length > 0 &&
    html`<${Notice}>The records of partition ${errors
      .slice(0, 20)
      .map(({ partition }) => partition)
      .join(", ")} are missing: ${errors[0].message}<//>`
  }
  ${
    records.length > 0 &&
    html`<div class="scroller">
    <table class="records">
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
