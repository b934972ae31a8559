// The `mq` command that does what a screen or a dialog does.
import { session } from "./api.js";

const INVISIBLE = /[\p{Cc}\p{Cf}\u2028\u2029]/gu;

/** @param {string} character */
const hexEscapes = (character) =>
  [...new TextEncoder().encode(character)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");

/** @param {string} text One word for a shell. Invisible characters are spelled out, so that pasting it is safe. */
export function shellWord(text) {
  if (/^[\w.\-/:,@+][\w.\-/:,@+=]*$/.test(text)) return text;
  if (text.match(INVISIBLE)) return `$'${text.replace(/['\\]/g, "\\$&").replace(INVISIBLE, hexEscapes)}'`;
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** @typedef {string | number | boolean | null | undefined | string[]} OptionValue */

/** @param {[string, OptionValue]} option */
function optionWords([name, value]) {
  if (value === true) return [name];
  if (value === false || value == null || value === "") return [];
  return [value].flat().flatMap((item) => (name.startsWith("--") && /^-/.test(String(item)) ? [`${name}=${item}`] : [name, String(item)]));
}

/**
 * @param {string} name such as "topic create"
 * @param {(string | number)[]} [operands]
 * @param {Record<string, OptionValue>} [options] true is a flag, a list repeats the option, and an empty value leaves it out
 */
export function mq(name, operands = [], options = {}) {
  const address = session.value?.listener?.address.replace(/^:/, `${location.hostname}:`);
  const isDefault = ["localhost:9092", "127.0.0.1:9092"].includes(address);
  const flags = Object.entries({ ...options, "-b": !isDefault && address }).flatMap(optionWords);
  const names = operands.map(String);
  const words = names.some((word) => word.startsWith("-")) ? [...flags, "--", ...names] : [...names, ...flags];
  return ["mq", name, ...words.map(shellWord)].join(" ");
}

/** @param {Record<string, unknown>} values as KEY=VALUE words */
export const assignments = (values) => Object.entries(values).map(([name, value]) => `${name}=${value}`);
