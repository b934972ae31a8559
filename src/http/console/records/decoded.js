// What the brokers' record decoders did with the records on the screen.
import { createContext } from "preact";
import { useContext, useEffect } from "preact/hooks";
import { counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Badge } from "../ui/basics.js";
import { Notice } from "../ui/states.js";

/** The rows pass their decodersOf() to the screen, for its command. */
export const OnDecoders = createContext(/** @type {(decoders: string) => void} */ (() => undefined));

/** @param {Api.Record[]} records The value of --decode that shows them in the same way. */
export function decodersOf(records) {
  const first = (part) => records.find(({ decoded }) => decoded?.[part]?.error === null)?.decoded?.[part].decoder;
  return ["key", "value"].filter(first).map((part) => `${part[0]}=${first(part)}`).join(",");
}

/** @param {string} decoders The command needs the decoder's settings, which the brokers never show. */
export const decodeOptions = (decoders) => ({ "--decode": decoders, "--config": decoders && "/etc/mq/mq.toml" });

/** @param {{note?: Api.DecodeNote}} props */
export const SchemaBadge = ({ note }) =>
  note &&
  html`<${Badge} tone=${note.error ? "warn" : undefined} title=${note.error ?? `Decoded by ${note.decoder}`}>
    ${note.schema_id === null ? note.decoder : `schema ${note.schema_id}`}
  <//>`;

/** @param {{count?: number}} props The scanned records that failed to decode. */
export const Undecoded = ({ count = 0 }) =>
  count > 0 && html`<${Notice}>${counted(count, "scanned record")} could not be decoded. Filters saw only the bytes.<//>`;

/** @param {{records: Api.Record[], count?: number}} props */
export function Decoding({ records, count }) {
  const [onDecoders, decoders] = [useContext(OnDecoders), decodersOf(records)];
  useEffect(() => onDecoders(decoders), [decoders]);
  const reason = records.map(({ decoded }) => decoded?.value?.error ?? decoded?.key?.error).find(Boolean);
  if (reason) return html`<${Notice}>Some records are shown and filtered as bytes: ${reason}<//>`;
  return html`<${Undecoded} count=${count} />`;
}
