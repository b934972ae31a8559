// Numbers as text. Measured sizes are decimal, as on the command line. What is unknown is a dash.

/** @typedef {(value: number | null | undefined) => string} Format */

export const UNKNOWN = "–";

/** @type {(format: (value: number) => string) => Format} */
const orUnknown = (format) => (value) => (value == null ? UNKNOWN : format(value));

const grouped = new Intl.NumberFormat("en-US");
const rounded = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });
const shortened = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3, notation: "compact" });

export const count = orUnknown((value) => grouped.format(value));
export const compact = orUnknown((value) => shortened.format(Math.round(value * 100) / 100).replace("K", "k"));
export const percent = orUnknown((share) => `${(share * 100).toFixed(share > 0 && share < 0.1 ? 1 : 0)} %`);

export const bytes = orUnknown((value) => {
  const units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];
  let unit = 0;
  for (; value >= 999.5; unit++) value /= 1000;
  return `${rounded.format(unit ? value : Math.round(value))} ${units[unit]}`;
});

const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/** A limit that somebody has set, in the unit that they have probably written: 10G is 10 GiB, and 5000000 is 5 MB. */
export const exactBytes = orUnknown((value) => {
  const unit = SIZE_UNITS.findLastIndex((_, power) => value >= 1024 ** power && (value * 4) % 1024 ** power === 0 && value / 1024 ** power < 10000);
  return unit > 0 && value % 1e6 !== 0 ? `${count(value / 1024 ** unit)} ${SIZE_UNITS[unit]}` : bytes(value);
});

/** @param {string} text As the command reads it: every unit is a power of 1024. Null if it is no size. */
export function parseSize(text) {
  const [, number, unit = ""] = text.trim().toLowerCase().match(/^(\d+\.?\d*|\.\d+) *(?:([kmgt])i?b?|b|bytes?)?(?:\/s)?$/) ?? [];
  const size = Number(number) * 1024 ** (unit ? " kmgt".indexOf(unit) : 0);
  return Number.isSafeInteger(unit ? Math.floor(size) : size) ? Math.floor(size) : null;
}

export const byteRate = orUnknown((value) => `${bytes(value)}/s`);
export const rate = orUnknown((value) => `${compact(value)}/s`);

/** @type {[string, number][]} */
const TIME_UNITS = [
  ["d", 86400e3],
  ["h", 3600e3],
  ["min", 60e3],
  ["s", 1000],
];

export const duration = orUnknown((ms) => {
  const [unit, size] = TIME_UNITS.find(([, size]) => ms >= size) ?? ["ms", 1];
  return `${rounded.format(Number((ms / size).toFixed(size > 1 ? 1 : 2)))} ${unit}`;
});

export const seconds = orUnknown((value) => (value ? duration(value * 1000) : "0 s"));

/**
 * @param {number} number
 * @param {string} noun
 */
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** @param {(number | null | undefined)[]} values */
export const sum = (values) => values.reduce((/** @type {number} */ total, value) => total + (value ?? 0), 0);
