// The durations in settings. A form takes them only with a unit, because 30 may be meant as days and read as milliseconds.

/** @type {Record<string, bigint>} By the last word of a setting's name. */
const MS_IN_SETTING_UNIT = { ms: 1n, seconds: 1000n, minutes: 60_000n, hours: 3_600_000n };
const MS_IN_UNIT = Object.entries({ d: 86_400_000n, h: 3_600_000n, min: 60_000n, s: 1000n, ms: 1n });

/** @param {string} key */
const msInUnitOf = (key) => MS_IN_SETTING_UNIT[key.match(/\.(ms|seconds|minutes|hours)$/)?.[1] ?? ""];

/** @param {string} key */
export const isDuration = (key) => Boolean(msInUnitOf(key));

/** @type {(key: string, value: string) => string} The exact value in its largest unit: 604800000 is 7d. */
export function withUnit(key, value) {
  if (!isDuration(key) || !/^[1-9]\d*$/.test(value)) return value;
  const ms = BigInt(value) * msInUnitOf(key);
  const [unit, size] = MS_IN_UNIT.find(([, size]) => ms % size === 0n) ?? ["ms", 1n];
  return `${ms / size}${unit}`;
}

/**
 * What is wrong if a duration has no unit. Zero and the negative special values need none.
 * @param {Record<string, string>} settings
 */
export function missingUnit(settings) {
  const bare = Object.entries(settings).find(([key, value]) => isDuration(key) && Number(value) > 0);
  if (!bare) return null;
  const number = Number(bare[1]);
  return `${bare[0]} needs a unit, as in ${number}d, ${number}h, ${number}min, ${number}s or ${number}ms.`;
}
