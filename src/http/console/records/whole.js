// Records as they are stored. The screen may have a cut or decoded form, which must never be exported or produced.
import { Download } from "lucide";
import { useState } from "preact/hooks";
import { call } from "../lib/api.js";
import { download } from "../lib/bytes.js";
import { html } from "../lib/html.js";
import { Button } from "../ui/basics.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const LINE_FIELDS = ["topic", "partition", "offset", "ts", "tstype", "leaderEpoch", "headers", "key", "value"];
const EXPORT_CHARACTERS_MAX = 200e6;

/** @param {Fields} record */
export async function wholeRecord(record) {
  if (Object.keys(record).every((name) => LINE_FIELDS.includes(name))) return record;
  const { topic, partition, offset } = record;
  const { records } = await call("GET /topics/{topic}/records", { topic, partition, offset, limit: 1, isolation: "read_uncommitted" });
  if (records[0]?.offset !== offset) throw new Error(`Offset ${offset} of partition ${partition} has been deleted meanwhile.`);
  return records[0];
}

/** @param {Fields} record A whole one, as a line of `mq consume -J`. An integer beyond 2^53 has arrived as a string of digits. */
export const jsonLine = (record) => `${JSON.stringify(record, [...LINE_FIELDS, "base64"]).replace(/"(offset|ts)":"(\d+)"/g, '"$1":$2')}\n`;

/** @param {Fields[]} records */
async function exportRecords(records) {
  let text = "";
  for (const record of records.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)) {
    text += jsonLine(await wholeRecord(record));
    if (text.length > EXPORT_CHARACTERS_MAX) throw new Error("The records have over 200 MB. Export them with the command above.");
  }
  download(text, `${records[0].topic}.jsonl`);
}

/** @param {{records: Fields[]}} props */
export function Export({ records }) {
  const [{ isBusy, problem }, setState] = useState(/** @type {{isBusy?: boolean, problem?: Error}} */ ({}));
  const save = async () => {
    setState({ isBusy: true });
    setState({ problem: await exportRecords(records).catch((error) => error) });
  };
  return html`${problem && html`<span class="toned bad" role="alert">Nothing was exported. ${problem.message}</span>`}
    <${Button} icon=${Download} title="Save these records as the lines of mq consume -J" disabled=${isBusy || !records.length}
      onClick=${save}>Export<//>`;
}
