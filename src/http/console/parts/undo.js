// The last changes of one subject, each with its way back.
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Time } from "../ui/basics.js";
import { EventSummary } from "../ui/changes.js";
import { Card } from "../ui/layout.js";
import { column, minor, Table } from "../ui/table.js";

const CHANGES_SHOWN = 5;

/** @type {import("../ui/table.js").Column<Api.Event>[]} */
const COLUMNS = [
  minor(column("Time", ({ time_ms }) => html`<${Time} ms=${time_ms} />`)),
  column("Change", (event) => html`<${EventSummary} key=${event.time_ms} event=${event} />`, "wide"),
];

/** @param {{title?: string, fields: Api.Arguments<"GET /events">}} props It appears only if there are any. */
export function RecentChanges({ title = "Recent changes", fields }) {
  const rows = useQuery("GET /events", { ...fields, limit: CHANGES_SHOWN }).data?.items ?? [];
  return rows.length > 0 && html`<${Card} title=${title}><${Table} columns=${COLUMNS} rows=${rows} /><//>`;
}
