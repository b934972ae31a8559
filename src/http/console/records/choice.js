// What the user has chosen to read: as the URL holds it, as the API takes it, and as a command.
import { mq } from "../lib/command.js";
import { pointOf } from "../parts/position.js";
import { decodeOptions } from "./decoded.js";
import { PAGE_RECORDS } from "./rows.js";

/** The defaults. `to` is the start, `until` the end, and `live` is "true" or "stopped" for a tail. */
export const CHOICE = {
  partition: "", to: "latest", offset: "", time: "", until: "latest", end_offset: "", end_time: "",
  key: "", header: "", grep: "", field: "", uncommitted: "", stored: "", live: "",
};
/** @typedef {typeof CHOICE} Choice */
/** @typedef {Api.Arguments<"GET /topics/{topic}/records">} Reading */

/** @param {Choice} choice */
export const isSearch = ({ key, header, grep, field }) => Boolean(key || header || grep || field);

/** @param {Choice} choice */
export const isFollowing = ({ live }) => Boolean(live) && live !== "stopped";

/** @param {string} text Several filters of one kind, a line for each. */
export const filtersIn = (text) => text.split("\n").filter(Boolean);

/** @param {string} text It is literal, unless it begins with "re:". The API and --grep take an RE2 expression. */
const expressionOf = (text) => (text.startsWith("re:") ? text.slice(3) : text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));

/** @param {string} field A bare path only chooses what the rows show. */
export const isComparison = (field) => /[=<>]/.test(field);

/**
 * The filters and the end. A tail has no end.
 * @param {string} topic
 * @param {Choice} choice
 * @returns {Reading}
 */
export const readingOf = (topic, { key, header, grep, field, partition, uncommitted, stored, live, until, end_offset, end_time }) => ({
  topic,
  key: key || undefined,
  header: filtersIn(header),
  grep: expressionOf(grep) || undefined,
  field: filtersIn(field),
  partition: argumentOf(partition),
  isolation: uncommitted ? "read_uncommitted" : undefined,
  decode: !stored,
  end_offset: !live && until === "offset" ? argumentOf(end_offset) : undefined,
  end_ms: !live && until === "time" ? argumentOf(end_time) : undefined,
});

/** @type {(digits: string) => any} A number stays text, which keeps every digit. */
const argumentOf = (digits) => digits || undefined;

/** @type {(choice: Choice) => Pick<Reading, "offset" | "time_ms"> | null} Null: from the newest records backward. */
export function startOf({ live, to, offset, time }) {
  return live ? null : ({ earliest: {}, offset: { offset: argumentOf(offset) }, time: { time_ms: argumentOf(time) } }[to] ?? null);
}

/** @type {(topic: string, choice: Choice, decoders: string) => string} For a search, it prints all hits. */
export function commandOf(topic, choice, decoders) {
  const { key, header, grep, field } = readingOf(topic, choice);
  const filters = { "--key": key, "--header": header, "--grep": grep, "--jq-lite": field?.filter(isComparison) };
  const reading = { "-p": choice.partition, "--read-uncommitted": Boolean(choice.uncommitted), "-J": true };
  const consume = (/** @type {object} */ options) => mq("consume", [topic], { ...options, ...decodeOptions(decoders), ...filters, ...reading });
  if (choice.live) return consume({ "--tail": PAGE_RECORDS, "--follow": isFollowing(choice) });
  const end = choice.until === "latest" ? "" : pointOf({ to: choice.until, offset: choice.end_offset, time: choice.end_time });
  const range = `${(startOf(choice) && pointOf(choice)) || "earliest"}${end && ":"}${end}`;
  if (isSearch(choice)) return consume({ "-o": range, "-e": true });
  if (!startOf(choice)) return consume({ "-o": end && range, "--tail": PAGE_RECORDS });
  return consume({ "-o": range, "--order": "time", "-n": PAGE_RECORDS, "-e": true });
}
