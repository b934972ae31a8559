// The silences that are in force.
import { BellOff } from "lucide";
import { mq } from "../lib/command.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Time } from "../ui/basics.js";
import { Card, Page } from "../ui/layout.js";
import { EndSilenceButton, SilenceButton, silenceText } from "../ui/silences.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, minor, Table, tools } from "../ui/table.js";

/** @type {import("../ui/table.js").Column<Api.Silence>[]} */
const COLUMNS = [
  column("Finding", silenceText, "wide"),
  minor(column("Set by", ({ principal }) => principal, "wide")),
  minor(column("Since", ({ set_ms }) => html`<${Time} ms=${set_ms} />`)),
  column("Until", ({ until_ms }) => html`<${Time} ms=${until_ms} />`),
  tools((silence) => html`<${EndSilenceButton} silence=${silence} />`),
];
const NONE = html`<${Empty} icon=${BellOff} title="No silences"><p>A silence hides a known finding for a time.</p><//>`;

export const Silences = () =>
  html`<${Page} title="Silences" actions=${html`<${SilenceButton} />`} command=${mq("explain silence")}>
    <${Card}>
      <${Loaded} query=${useQuery("GET /explain/silences")}>
        ${({ items }) => html`<${Table} columns=${COLUMNS} rows=${items} empty=${NONE} />`}
      <//>
    <//>
  <//>`;
