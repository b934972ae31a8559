// One record in a dialog. The screen shows a cut of it, and a download fetches all of it.
import { Download, SearchX, Send } from "lucide";
import { useState } from "preact/hooks";
import { download } from "../lib/bytes.js";
import { mq } from "../lib/command.js";
import { bytes, count } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Badge, Button, Command, Muted, Time } from "../ui/basics.js";
import { Dialog, openDialog } from "../ui/dialog.js";
import { Facts } from "../ui/layout.js";
import { Empty, Loaded, Refusal } from "../ui/states.js";
import { column, Table } from "../ui/table.js";
import { decodeOptions, decodersOf } from "./decoded.js";
import { SendAgain } from "./produce.js";
import { Brief, Viewer } from "./value.js";
import { jsonLine, wholeRecord } from "./whole.js";

const SHOWN_BYTES = 65536;
const ROUTE = "GET /topics/{topic}/records";
const HEADER_COLUMNS = [
  column("Name", (pair) => html`<${Brief} value=${pair[0]} />`),
  column("Value", (pair) => html`<${Brief} value=${pair[1]} />`),
];

/** @param {{record: Api.Record}} props */
const Headers = ({ record: { headers = [], cut } }) =>
  headers.length > 0 &&
  html`<section class="viewer" aria-label="Headers">
    <header>
      <h3>Headers</h3><${Muted}>${count(cut?.header_count ?? headers.length)}<//>
      ${cut?.header_count && html`<${Badge} tone="warn">cut from ${bytes(cut.header_bytes)}<//>`}
    </header>
    <div class="preview"><${Table} columns=${HEADER_COLUMNS} rows=${headers} /></div>
  </section>`;

/** @param {{record: Api.Record, onClose: () => void}} props */
function Details({ record, onClose }) {
  const { topic, partition, offset } = record;
  const [{ isBusy, problem }, setDownload] = useState(/** @type {{isBusy?: boolean, problem?: unknown}} */ ({}));

  const withWhole = (use) => async () => {
    setDownload({ isBusy: true });
    setDownload({ problem: await wholeRecord(record).then(use).catch((error) => error) });
  };
  /** @param {"key" | "value" | "json"} part */
  const saving = (part) =>
    withWhole((whole) => download(part === "json" ? jsonLine(whole) : whole[part], `${topic}-${partition}-${offset}.${part}`));
  const sendAgain = withWhole((whole) => {
    onClose();
    openDialog(html`<${SendAgain} record=${whole} />`);
  });
  const options = { "-p": partition, "-o": `${offset}:${offset + 1}`, "--read-uncommitted": true, "-J": true };
  const view = (part, label) =>
    record[part]
      ? html`<${Viewer} label=${label} value=${record[part]} wholeBytes=${record.cut?.[`${part}_bytes`]}
          note=${record.decoded?.[part]} onDownload=${saving(part)} />`
      : html`<section class="viewer" aria-label=${label}><header><h3>${label}</h3><${Brief} value=${record[part]} /></header></section>`;

  return html`
    <${Facts} facts=${{
      Time: html`<${Time} exact ms=${record.ts} />`,
      "Milliseconds since 1970": record.ts,
      "Time set by": record.tstype === "append" ? "the broker" : "the producer",
    }} />
    ${view("key", "Key")} ${view("value", "Value")} <${Headers} record=${record} />
    ${problem && html`<${Refusal} problem=${problem} />`}
    <${Command} text=${mq("consume", [topic], { ...options, ...decodeOptions(decodersOf([record])) })} />
    <footer class="row">
      <span class="muted" role="status">${isBusy && "Fetching the whole record"}</span>
      <${Button} icon=${Send} onClick=${sendAgain}>Send again<//>
      <${Button} icon=${Download} onClick=${saving("json")}>Download as JSON<//>
    </footer>
  `;
}

/** @param {{topic: string, partition: number, offset: number, decode: boolean, onClose: () => void}} props */
export function RecordDialog({ topic, partition, offset, decode, onClose }) {
  /** @type {Api.Arguments<typeof ROUTE>} */
  const fields = { topic, partition, offset, limit: 1, isolation: "read_uncommitted" };
  const query = useQuery(ROUTE, { ...fields, cut_bytes: SHOWN_BYTES, decode }, { everyMs: 0 });
  const gone = html`<${Empty} icon=${SearchX} title="No record has this offset"><p>Retention or compaction may have deleted it.</p><//>`;
  return html`<${Dialog} kind="record" title="Offset ${offset} of ${topic}:${partition}" onClose=${onClose}>
    <div class="body">
      <${Loaded} query=${query}>
        ${({ records: [record] }) => (record?.offset === offset ? html`<${Details} record=${record} onClose=${onClose} />` : gone)}
      <//>
    </div>
  <//>`;
}
