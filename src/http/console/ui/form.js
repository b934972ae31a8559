// The inputs of forms.
import { useId, useState } from "preact/hooks";
import { classes, html } from "../lib/html.js";
import { useStore } from "../lib/store.js";
import { fromWallClock, isDate, wallClock, zone, zoneName } from "../lib/time.js";

/** @typedef {import("../lib/html.js").Content} Content */
/** @typedef {{label: string, hint?: Content, wide?: boolean, value: any, onChange: (value: any) => void}} InputProps */

/**
 * The values of a form; bind(NAME), which gives an input its value and onChange; and a function that replaces all values.
 * @template {Record<string, any>} T
 * @param {T} initial
 * @returns {[T, (name: keyof T) => Pick<InputProps, "value" | "onChange">, (values: T) => void]}
 */
export function useForm(initial) {
  const [values, setValues] = useState(initial);
  return [values, (name) => ({ value: values[name], onChange: (value) => setValues((old) => ({ ...old, [name]: value })) }), setValues];
}

/** @param {string | undefined} text The value of a number input; undefined if it is empty. */
export const numberOf = (text) => (text ? Number(text) : undefined);

/** @param {string} text Lines of NAME=VALUE. */
export const pairsOf = (text) =>
  text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      const [name, ...value] = line.split("=");
      return [name.trim(), value.join("=")];
    });

/** @param {{label: string, hint?: Content, wide?: boolean, children: (id: string) => Content}} props */
function Field({ label, hint, wide, children: control }) {
  const id = useId();
  return html`<div class=${classes("field", wide && "wide")}>
    <label for=${id}>${label}</label>${control(id)}${hint && html`<small>${hint}</small>`}
  </div>`;
}

/** @param {InputProps & {rows?: number}} props With rows, it takes several lines. */
export const Input = ({ label, hint, wide, value, onChange, ...rest }) =>
  html`<${Field} label=${label} hint=${hint} wide=${wide}>
    ${(id) =>
      html`<${rest.rows ? "textarea" : "input"} id=${id} autocomplete="off" spellcheck=${false} value=${value ?? ""}
        onInput=${(event) => onChange(event.target.value)} ...${rest} />`}
  <//>`;

/** @param {string[] | Record<string, string>} options The values, of which an empty one means all; or the label of each value. */
const labelled = (options) => (Array.isArray(options) ? options.map((value) => [value, value || "All"]) : Object.entries(options));

/** @param {InputProps & {options: string[] | Record<string, string>}} props */
export const Select = ({ label, hint, wide, value, onChange, options }) =>
  html`<${Field} label=${label} hint=${hint} wide=${wide}>
    ${(id) =>
      html`<select id=${id} value=${value} onChange=${(event) => onChange(event.target.value)}>
        ${labelled(options).map(([option, text]) => html`<option value=${option}>${text}</option>`)}
      </select>`}
  <//>`;

/** @param {InputProps} props */
export const Checkbox = ({ label, value, onChange }) =>
  html`<label class="checkbox">
    <input type="checkbox" checked=${value} onChange=${(event) => onChange(event.target.checked)} />${label}
  </label>`;

/** @param {InputProps & {options: string[] | Record<string, string>}} props A row of buttons, one of which is on. */
export const Switch = ({ label, value, onChange, options }) =>
  html`<div class="switch" role="group" aria-label=${label}>
    ${labelled(options).map(
      ([option, text]) => html`<button type="button" aria-pressed=${option === value} onClick=${() => onChange(option)}>${text}</button>`,
    )}
  </div>`;

/** @param {InputProps} props The value is milliseconds since 1970 as text, and the picker shows it in the chosen zone. */
export function TimeInput({ label, value, onChange }) {
  const chosen = useStore(zone);
  // The browser owns the text while it is edited: a half-typed date has no value.
  const fill = (input) => {
    if (input && input !== document.activeElement && value && isDate(Number(value))) input.value = wallClock(Number(value));
  };
  const change = ({ target }) => onChange(target.value ? String(fromWallClock(target.value)) : "");
  return html`<${Field} label="${label} (${zoneName()})">
    ${(id) =>
      html`<input key=${chosen} id=${id} ref=${fill} type="datetime-local" step="0.001" max="9999-12-30T00:00" title=${value}
        onInput=${change} />`}
  <//>`;
}
