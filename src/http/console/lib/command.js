// The `mq` command that does what a screen or a dialog does.
import { session } from "./api.js";
import { login } from "./login.js";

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

/** @param {string} name In quotes, if it would otherwise look like another name. */
export const exactName = (name) => (/^\s|\s$/.test(name) || name.match(INVISIBLE) ? shellWord(name) : name);

/** @typedef {string | number | boolean | null | undefined | string[]} OptionValue */

/** @param {[string, OptionValue]} option */
function optionWords([name, value]) {
  if (value === true) return [name];
  if (value === false || value == null || value === "") return [];
  return [value].flat().flatMap((item) => (name.startsWith("--") && /^-/.test(String(item)) ? [`${name}=${item}`] : [name, String(item)]));
}

const SCRAM = ["SCRAM-SHA-512", "SCRAM-SHA-256"];

/** @param {string[]} mechanisms Those of the listener. The result has no secret: the command takes it from a profile, or asks. */
function loginProperties(mechanisms) {
  const stored = SCRAM.filter((name) => session.value?.scram_mechanisms?.includes(name));
  const forPassword = [...stored, "PLAIN", ...SCRAM].find((name) => mechanisms.includes(name));
  if (!forPassword && !mechanisms.includes("OAUTHBEARER")) return [`sasl.mechanism=${mechanisms[0]}`];
  if (!forPassword || login.value.header?.startsWith("Bearer ")) return ["sasl.mechanism=OAUTHBEARER"];
  return [`sasl.mechanism=${forPassword}`, `sasl.username=${session.value?.principal?.replace(/^User:/, "")}`];
}

/** The flags that bring a command to this broker as this user. None where the command line's defaults do. */
function connectionWords() {
  if (!session.value?.listener) return [];
  const { address, security_protocol: protocol, sasl_mechanisms: mechanisms } = session.value.listener;
  const broker = address.replace(/^:/, `${location.hostname}:`);
  if (protocol === "PLAINTEXT") return ["localhost:9092", "127.0.0.1:9092"].includes(broker) ? [] : ["-b", broker];
  const properties = protocol === "SSL" ? [] : loginProperties(mechanisms);
  return ["-b", broker, ...optionWords(["-X", [`security.protocol=${protocol}`, ...properties]])];
}

const SHELL_WORD = /(?:\$'(?:\\.|[^'\\])*'|'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+/gs;
const WITHOUT_BROKER = ["help", "log", "serve", "disk probe"];

/** @param {string} line Commands that the broker has suggested. Each `mq` command in it gets connectionWords(). */
export function withBroker(line) {
  const connection = connectionWords();
  if (!connection.length) return line;
  const commands = [/** @type {string[]} */ ([])];
  for (const word of line.match(SHELL_WORD) ?? []) {
    if (["&&", "||", "|", ";"].includes(word)) commands.push([word], []);
    else commands.at(-1)?.push(word);
  }
  for (const words of commands) {
    const end = [...words, "--"].indexOf("--");
    const isLocal = WITHOUT_BROKER.some((name) => `${words.join(" ")} `.startsWith(`mq ${name} `));
    const needsAddress = words[0] === "mq" && !isLocal && !words.slice(0, end).includes("-b");
    if (needsAddress) words.splice(end, 0, ...connection.map(shellWord));
  }
  return commands.flat().join(" ");
}

/**
 * @param {string} name such as "topic create"
 * @param {(string | number)[]} [operands]
 * @param {Record<string, OptionValue>} [options] true is a flag, a list repeats the option, and an empty value leaves it out
 */
export function mq(name, operands = [], options = {}) {
  const flags = [...Object.entries(options).flatMap(optionWords), ...connectionWords()];
  const names = operands.map(String);
  const words = names.some((word) => word.startsWith("-")) ? [...flags, "--", ...names] : [...names, ...flags];
  return ["mq", name, ...words.map(shellWord)].join(" ");
}

/** @param {Record<string, unknown>} values as KEY=VALUE words */
export const assignments = (values) => Object.entries(values).map(([name, value]) => `${name}=${value}`);
