// The bytes of keys, values and headers, and safe ways to show them.
import { createScanner } from "jsonc-parser";

/** @typedef {string | {base64: string}} Bytes The form of `mq consume -J`: text if the bytes are UTF-8. */

/** @param {string} text */
export const utf8 = (text) => new TextEncoder().encode(text);

/** @param {Uint8Array} bytes */
export const base64Of = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

/** @param {Bytes} value */
export function bytesOf(value) {
  if (typeof value === "string") return utf8(value);
  const binary = atob(value.base64);
  return new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
}

/** @param {Uint8Array} bytes */
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** @param {Uint8Array} bytes Lines of an offset, 16 bytes, and those bytes as ASCII. */
export function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const part = bytes.subarray(at, at + 16);
    const ascii = String.fromCharCode(...part).replace(/[^ -~]/g, ".");
    lines.push(`${at.toString(16).padStart(8, "0")}  ${hex(part).padEnd(47)}  ${ascii}`);
  }
  return lines.join("\n");
}

/** @param {string} text Spells out the characters that are invisible or that reverse the text around them. Lines and tabs stay. */
export const visible = (text) =>
  text.replace(/(?![\n\t\u200d])[\p{Cc}\p{Cf}]/gu, (character) => {
    const code = character.codePointAt(0) ?? 0;
    return code < 0x20 ? String.fromCharCode(0x2400 + code) : `\\u{${code.toString(16)}}`; // U+2400 is the picture of NUL
  });

/** @param {string} text */
function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** @param {string} text The tokens of valid JSON, each as it is written. */
function tokensOf(text) {
  const scanner = createScanner(text, true);
  const tokens = [];
  for (scanner.scan(); scanner.getTokenOffset() < text.length; scanner.scan()) {
    tokens.push(text.slice(scanner.getTokenOffset(), scanner.getPosition()));
  }
  return tokens;
}

const DEPTH_MAX = 40; // the indentation grows with the square of the depth

/**
 * Indents JSON. It works on the tokens, so numbers keep all their digits and repeated keys stay.
 * @param {string} text
 * @returns {{text: string, kind?: "key" | "string" | "literal"}[] | null} null if it is no JSON, or too deep
 */
export function indentedJson(text) {
  if (!isJson(text)) return null;
  const tokens = tokensOf(text);
  const opens = (token) => token === "{" || token === "[";
  const closes = (token) => token === "}" || token === "]";
  /** @type {NonNullable<ReturnType<typeof indentedJson>>} */
  const parts = [];
  let depth = 0;
  for (const [at, token] of tokens.entries()) {
    const previous = tokens[at - 1];
    if (closes(token)) depth--;
    if (previous === "," || opens(previous) !== closes(token)) parts.push({ text: `\n${"  ".repeat(depth)}` });
    if (opens(token) && ++depth > DEPTH_MAX) return null;
    if (/^[[\]{},:]/.test(token)) parts.push({ text: token === ":" ? ": " : token });
    else parts.push({ text: token, kind: tokens[at + 1] === ":" ? "key" : token.startsWith('"') ? "string" : "literal" });
  }
  return parts;
}

/**
 * Hands a file to the browser as a download.
 * @param {BlobPart[]} parts
 * @param {string} name
 */
export function save(parts, name) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60e3);
}

/** @type {(value: Bytes, name: string) => void} */
export const download = (value, name) => save([bytesOf(value)], name);
