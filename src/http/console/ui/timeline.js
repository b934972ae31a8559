// Bars over time: one lane for each member of a group or each replica of a partition.
import { classes, html } from "../lib/html.js";
import { useStore } from "../lib/store.js";
import { clock, ticks, zone, zoneName } from "../lib/time.js";
import { useWidth } from "./chart.js";
import { useWindow } from "./window.js";

/** @typedef {{from: number, to: number, kind: string, text: string}} Bar An open end is infinite, and the kind is a CSS class. */
/** @typedef {{label: import("../lib/html.js").Content, bars: Bar[], startsBlock?: boolean}} Lane */

export const TIMELINE_WINDOWS = ["1h", "24h", "7d"];

/** @param {{from: number, to: number}} props */
export function TimeAxis({ from, to }) {
  useStore(zone);
  const { element, width } = useWidth();
  return html`<div class="lane">
    <div class="label muted">${zoneName()}</div>
    <div class="axis" ref=${element}>
      ${ticks(from, to, width / 100).map(({ ms, text }) =>
        html`<span style=${{ left: `${(100 * (ms - from)) / (to - from)}%` }}>${text}</span>`)}
    </div>
  </div>`;
}

/** @param {{lanes: Lane[]}} props It shows the time from shortly before the first change in the window until now. */
export function Timeline({ lanes }) {
  useStore(zone);
  const since = Date.now() - useWindow(TIMELINE_WINDOWS);
  const changes = lanes.flatMap(({ bars }) => bars.flatMap((bar) => [bar.from, bar.to])).filter((ms) => ms >= since && ms < Infinity);
  const to = Math.max(Date.now(), ...changes);
  const from = to - 1.15 * (to - Math.min(to - 30e3, ...changes));
  const share = (ms) => Math.min(Math.max((ms - from) / (to - from), 0), 1) * 100;
  /** @param {Bar} bar */
  const draw = (bar) =>
    html`<i class=${bar.kind} title="${Number.isFinite(bar.from) ? clock(bar.from) : ""} ${bar.text}"
      style=${{ left: `${share(bar.from)}%`, width: `${share(bar.to) - share(bar.from)}%` }} />`;
  return html`<div class="timeline">
    ${lanes.map(
      ({ label, bars, startsBlock }) => html`<div class=${classes("lane", startsBlock && "first")}>
        <div class="label">${label}</div>
        <div class="track">${bars.filter((bar) => bar.to >= from).map(draw)}</div>
      </div>`,
    )}
    <${TimeAxis} from=${from} to=${to} />
  </div>`;
}
