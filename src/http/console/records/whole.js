// Records as they are stored. The screen may have a cut or decoded form, which must never be exported or produced.
import { call } from "../lib/api.js";

const LINE_FIELDS = ["topic", "partition", "offset", "ts", "tstype", "leaderEpoch", "headers", "key", "value"];

/** @param {Api.Record} record */
export async function wholeRecord(record) {
  if (Object.keys(record).every((name) => LINE_FIELDS.includes(name))) return record;
  const { topic, partition, offset } = record;
  const { records } = await call("GET /topics/{topic}/records", { topic, partition, offset, limit: 1, isolation: "read_uncommitted" });
  if (records[0]?.offset !== offset) throw new Error(`Offset ${offset} of partition ${partition} has been deleted meanwhile.`);
  return records[0];
}

/** @param {Api.Record} record A whole one, as a line of `mq consume -J`. An integer beyond 2^53 has arrived as a string of digits. */
export const jsonLine = (record) => `${JSON.stringify(record, [...LINE_FIELDS, "base64"]).replace(/"(offset|ts)":"(\d+)"/g, '"$1":$2')}\n`;
