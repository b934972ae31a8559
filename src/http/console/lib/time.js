// Times in the chosen zone: UTC or the browser's. They are ISO 8601 in every locale.
import { remembered } from "./store.js";

export const zone = remembered("zone", "local");

export const zoneName = () => (zone.value === "utc" ? "UTC" : Intl.DateTimeFormat().resolvedOptions().timeZone);

/** @param {number} ms */
const offsetMinutes = (ms) => (zone.value === "utc" ? 0 : -new Date(ms).getTimezoneOffset());

/** @param {number} ms Whether the calendar has a date for it: the years 1970 to 9999. */
export const isDate = (ms) => ms >= 0 && ms < Date.UTC(9999, 11, 31);

/** @param {number} ms "2026-03-08T01:59:59.999", which is also the value of a datetime-local input */
export const wallClock = (ms) => new Date(ms + offsetMinutes(ms) * 60e3).toISOString().slice(0, -1);

/** @param {string} text The inverse of wallClock(). Of an hour that the zone repeats, it takes the first. */
export const fromWallClock = (text) => Date.parse(zone.value === "utc" ? `${text}Z` : text);

/** @param {number} ms "Z" or "-08:00" */
export function offsetText(ms) {
  if (zone.value === "utc") return "Z";
  const minutes = offsetMinutes(ms);
  return (minutes < 0 ? "-" : "+") + new Date(Math.abs(minutes) * 60e3).toISOString().slice(11, 16);
}

/** @param {number} ms */
export const isoText = (ms) => wallClock(ms) + offsetText(ms);

/** @param {number} ms "01:59:59" */
export const clock = (ms) => wallClock(ms).slice(11, 19);

/**
 * The label of a time on an axis.
 * @param {number} ms
 * @param {number} stepMs the distance to the next label
 */
export function tickText(ms, stepMs) {
  if (stepMs >= 6 * 3600e3) return wallClock(ms).slice(5, 16).replace("T", " ");
  return clock(ms).slice(0, stepMs < 60e3 ? 8 : 5);
}

const STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200, 86400].map((step) => step * 1000);

/**
 * Round times for an axis.
 * @param {number} fromMs
 * @param {number} toMs
 * @param {number} countMax
 */
export function ticks(fromMs, toMs, countMax) {
  const least = (toMs - fromMs) / Math.max(countMax, 1);
  const step = STEPS_MS.find((step) => step >= least) ?? Math.ceil(least / 86400e3) * 86400e3;
  const shift = offsetMinutes(fromMs) * 60e3;
  const found = [];
  for (let ms = Math.ceil((fromMs + shift) / step) * step - shift; ms <= toMs; ms += step) found.push({ ms, text: tickText(ms, step) });
  return found;
}
