// A key or a value: as one line in a table, and in full as JSON, text or hex.
import { Download } from "lucide";
import { useMemo, useState } from "preact/hooks";
import { bytesOf, hex, hexDump, indentedJson, visible } from "../lib/bytes.js";
import { bytes, counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { Badge, Button, CopyButton, Muted } from "../ui/basics.js";
import { Switch } from "../ui/form.js";
import { Notice } from "../ui/states.js";
import { SchemaBadge } from "./decoded.js";

/** @typedef {import("../lib/bytes.js").Bytes} Bytes */

/** @param {Bytes} value */
export const briefText = (value) => (typeof value === "string" ? visible(value) : hex(bytesOf(value)));

/** @param {{value: Bytes | null, wholeBytes?: number | null, note?: Api.DecodeNote}} props wholeBytes: its size, if the broker has cut it */
export function Brief({ value, wholeBytes, note }) {
  if (value === null || value === "") return html`<i class="muted">${value === null ? "null" : "empty"}</i>`;
  const isText = typeof value === "string";
  return html`<span class="brief">
    <${SchemaBadge} note=${note} />
    ${!isText && html`<${Badge} tone="warn" title="It is not UTF-8">binary<//>`}
    <code>${briefText(value)}</code>
    ${wholeBytes && html`<${Badge} title="The whole size">${bytes(wholeBytes)}<//>`}
  </span>`;
}

/** @param {{matches?: Api.RecordMatch[]}} props What the filters have found in a value, which a row may be too short to show. */
export const Matches = ({ matches = [] }) =>
  matches.map(
    ({ before, text, after }) =>
      html`<span class="brief match"><code>${visible(before)}<mark>${visible(text)}</mark>${visible(after)}</code></span>`,
  );

/** @param {Bytes} value The ways to show it, the best first. */
function viewsOf(value) {
  const json = typeof value === "string" ? indentedJson(value) : null;
  return {
    ...(json && { JSON: () => json.map(({ text, kind }) => (kind ? html`<span class="json-${kind}">${visible(text)}</span>` : text)) }),
    ...(typeof value === "string" && { Text: () => visible(value) }),
    Hex: () => hexDump(bytesOf(value)),
    ...(typeof value !== "string" && { Base64: () => value.base64 }),
  };
}

/** @param {{label: string, value: Bytes, wholeBytes?: number | null, note?: Api.DecodeNote, onDownload: () => void}} props */
export function Viewer({ label, value, wholeBytes, note, onDownload }) {
  const views = useMemo(() => viewsOf(value), [value]);
  const [view, setView] = useState(Object.keys(views)[0]);
  const size = bytesOf(value).length;
  const isText = typeof value === "string";
  return html`<section class="viewer" aria-label=${label}>
    <header>
      <h3>${label}</h3>
      <${SchemaBadge} note=${note} />
      <${Muted}>${counted(wholeBytes ?? size, "byte")}<//>
      ${wholeBytes && html`<${Badge} tone="warn">cut after ${bytes(size)}<//>`} ${!isText && html`<${Badge} tone="warn">not UTF-8<//>`}
      <div class="actions">
        <${Switch} label="View" options=${Object.keys(views)} value=${view} onChange=${setView} />
        ${isText && !wholeBytes && html`<${CopyButton} text=${value} />`}
        <${Button} kind="quiet" icon=${Download} label="Download the exact bytes" onClick=${onDownload} />
      </div>
    </header>
    ${note?.error && html`<${Notice}>Not decoded: ${note.error}<//>`}
    <pre tabindex="0" class=${view === "Hex" ? "hex" : ""}>${views[view]()}</pre>
  </section>`;
}
