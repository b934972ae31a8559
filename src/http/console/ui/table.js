// Tables, and the paging of long ones.
import { ArrowDown, ArrowUp, ChevronLeft, ChevronRight, ChevronsUpDown, CircleHelp, Search, SearchX } from "lucide";
import { count, UNKNOWN } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { usePages, useSettled } from "../lib/query.js";
import { setQuery, usePlace } from "../lib/router.js";
import { Button, Icon } from "./basics.js";
import { Empty, Loaded } from "./states.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {import("../lib/api.js").Fields} Fields */
/** @typedef {{title: string, cell: (row: Fields) => Content, kind?: string, field?: string, sort?: string, isMinor?: boolean}} Column */

/**
 * @param {string} title
 * @param {Column["cell"]} cell
 * @param {"number" | "wide" | "tools"} [kind] a wide column takes the spare room and wraps its text
 * @returns {Column}
 */
export const column = (title, cell, kind) => ({ title, cell, kind });

/**
 * A column of numbers.
 * @param {string} title
 * @param {string} field
 * @param {import("../lib/format.js").Format} [format]
 */
export const figure = (title, field, format = count) => ({ ...column(title, (row) => format(row[field]), "number"), field });

/**
 * A click on its heading sorts the whole list.
 * @param {Column} given
 * @param {string} [sort] a value of the route's argument `sort`; by default the field of a figure
 */
export const sortable = (given, sort = given.field) => ({ ...given, sort });

/** @param {Column} given A narrow screen leaves it out. */
export const minor = (given) => ({ ...given, isMinor: true });

/** @param {Column[]} columns Returns the route's arguments for the order in the URL, which is FIELD or -FIELD. */
export function useSort(columns) {
  const chosen = usePlace().query.sort ?? "";
  const sort = chosen.replace(/^-/, "");
  return columns.some((each) => each.sort === sort) ? { sort, descending: chosen !== sort } : {};
}

/** @param {Column} given */
const classOf = ({ kind, isMinor }) => classes(kind, isMinor && "minor");

/** @param {Column} props The first click puts the largest number or the first name on top. */
function Heading(props) {
  const { title, kind, sort } = props;
  const { sort: isChosen, descending } = useSort([props]);
  const [order, icon] = isChosen ? (descending ? ["descending", ArrowDown] : ["ascending", ArrowUp]) : [undefined, ChevronsUpDown];
  const choose = () => setQuery({ sort: (isChosen ? !descending : kind === "number") ? `-${sort}` : sort });
  return html`<th scope="col" class=${classOf(props)} aria-sort=${order}>
    ${sort ? html`<button type="button" onClick=${choose}>${title}<${Icon} shape=${icon} /></button>` : html`<span>${title}</span>`}
  </th>`;
}

/** @param {Column["cell"]} cell The buttons of a row. */
export const tools = (cell) => column("Actions", cell, "tools");

/** @param {{columns: Column[], rows: Fields[], empty?: Content}} props */
export function Table({ columns, rows, empty }) {
  if (!rows.length) return typeof empty === "string" ? html`<${Empty} title=${empty} />` : empty;
  return html`<div class="scroller">
    <table>
      <thead><tr>${columns.map((each) => html`<${Heading} ...${each} />`)}</tr></thead>
      <tbody>
        ${rows.map((row) => html`<tr>${columns.map((each) => html`<td class=${classOf(each)}>${each.cell(row) ?? UNKNOWN}</td>`)}</tr>`)}
      </tbody>
    </table>
  </div>`;
}

/** @param {{pages: ReturnType<typeof usePages>}} props */
export function Pager({ pages: { data, skipped, back, forward } }) {
  if (!data || !(back || forward)) return null;
  return html`<div class="pager">
    <span class="muted">${count(skipped + 1)}–${count(skipped + data.items.length)}${"total" in data && ` of ${count(data.total)}`}</span>
    <${Button} icon=${ChevronLeft} label="Previous page" disabled=${!back} onClick=${back} />
    <${Button} icon=${ChevronRight} label="Next page" disabled=${!forward} onClick=${forward} />
  </div>`;
}

/** @param {{route: string, fields?: Fields, limit?: number, columns: Column[], empty: Content}} props A list of the API. */
export function List({ route, fields = {}, limit, columns, empty }) {
  const pages = usePages(route, { ...fields, ...useSort(columns) }, limit);
  const nothing = fields.contains ? html`<${Empty} icon=${SearchX} title="Nothing matches the filter" />` : empty;
  const unknown = pages.data?.unavailable_brokers?.length > 0 &&
    html`<${Empty} icon=${CircleHelp} title="Unknown"><p>The brokers that answered have nothing to list.</p><//>`;
  return html`
    <${Loaded} query=${pages}>${({ items }) => html`<${Table} columns=${columns} rows=${items} empty=${unknown || nothing} />`}<//>
    <${Pager} pages=${pages} />
  `;
}

/** The text of the screen's FilterBox; undefined if it is empty. */
export const useFilter = () => useSettled(usePlace().query.filter);

/** @param {{label: string}} props */
export const FilterBox = ({ label }) =>
  html`<label class="filter">
    <${Icon} shape=${Search} />
    <input type="search" data-filter placeholder=${label} aria-label=${label} spellcheck=${false} value=${usePlace().query.filter ?? ""}
      onInput=${(event) => setQuery({ filter: event.target.value })} />
  </label>`;
