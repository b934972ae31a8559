// Tables, and the paging of long ones.
import { ArrowDown, ArrowUp, ChevronLeft, ChevronRight, ChevronsUpDown, CircleHelp, Search, SearchX } from "lucide";
import { count, UNKNOWN } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { usePages, useSettled } from "../lib/query.js";
import { setQuery, usePlace } from "../lib/router.js";
import { Button, Icon } from "./basics.js";
import { Empty, Loaded, Loading } from "./states.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {import("../lib/api.js").Fields} Fields */
/**
 * @template [Row=any]
 * @typedef {{title: string, cell: (row: Row) => Content, kind?: string, field?: string, sort?: string, isMinor?: boolean}} Column
 */

/**
 * @template [Row=any]
 * @param {string} title
 * @param {(row: Row) => Content} cell
 * @param {"number" | "wide" | "tools"} [kind] a wide column takes the spare room and wraps its text
 * @returns {Column<Row>}
 */
export const column = (title, cell, kind) => ({ title, cell, kind });

/**
 * A column of numbers.
 * @template [Row=any]
 * @param {string} title
 * @param {NoInfer<keyof Row & string>} field
 * @param {import("../lib/format.js").Format} [format]
 * @returns {Column<Row>}
 */
export const figure = (title, field, format = count) => ({ ...column(title, (/** @type {any} */ row) => format(row[field]), "number"), field });

/**
 * A click on its heading sorts the whole list.
 * @template [Row=any]
 * @param {Column<Row>} given
 * @param {string} [sort] a value of the route's argument `sort`; by default the field of a figure
 * @returns {Column<Row>}
 */
export const sortable = (given, sort = given.field) => ({ ...given, sort });

/** @type {<Row = any>(given: Column<Row>) => Column<Row>} A narrow screen leaves it out. */
export const minor = (given) => ({ ...given, isMinor: true });

/** @type {(columns: Column[]) => {sort?: any, descending?: boolean}} Returns the route's arguments for the order in the URL, which is FIELD or -FIELD. */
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

/** @type {<Row = any>(cell: (row: Row) => Content) => Column<Row>} The buttons of a row. */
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

/** @param {{pages: ReturnType<typeof usePages<string>>}} props */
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
  if (pages.back && pages.data?.items.length === 0) return html`<${Loading} />`; // usePages goes back
  const unknown = pages.data?.unavailable_brokers?.length > 0 &&
    html`<${Empty} icon=${CircleHelp} title="Unknown"><p>The brokers that answered have nothing to list.</p><//>`;
  return html`
    <${Loaded} query=${pages}>${({ items }) => html`<${Table} columns=${columns} rows=${items} empty=${unknown || nothing} />`}<//>
    <${Pager} pages=${pages} />
  `;
}

/** The text of the screen's FilterBox; undefined if it is empty. */
export const useFilter = (name = "filter") => useSettled(usePlace().query[name] || undefined);

/** @param {{label: string, name?: string}} props name: its parameter in the URL */
export const FilterBox = ({ label, name = "filter" }) =>
  html`<label class="filter">
    <${Icon} shape=${Search} />
    <input type="search" data-filter placeholder=${label} aria-label=${label} spellcheck=${false} value=${usePlace().query[name] ?? ""}
      onInput=${(event) => setQuery({ [name]: event.target.value })} />
  </label>`;
