// Curves over time, drawn by uPlot.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { seconds } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useStore } from "../lib/store.js";
import { color, theme } from "../lib/theme.js";
import { clock, ticks, zone, zoneName } from "../lib/time.js";

/** @typedef {import("../lib/format.js").Format} Format */
/** @typedef {{label: string, values: (number | null)[]}} Series */

const HEIGHT = 168;
const FONT = '11px "Inter Console", sans-serif';
const SECOND_STEPS = [0.1, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 86400, 604800, 8640000, 864e6];

/** The width of an element, which follows the window. */
export function useWidth() {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry.contentRect.width)));
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return { element, width };
}

/**
 * @param {Series[]} series
 * @param {Format} format
 * @param {number} width
 * @param {(index: number | null) => void} onCursor
 * @returns {uPlot.Options}
 */
function optionsOf(series, format, width, onCursor) {
  const axis = { stroke: color("text-muted"), font: FONT, ticks: { show: false } };
  const timeTicks = (/** @type {uPlot} */ { scales }) => ticks(scales.x.min ?? 0, scales.x.max ?? 0, width / 100);
  return {
    width,
    height: HEIGHT,
    padding: [10, 24, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? null)] },
    scales: { x: { time: false }, y: { range: (_, __, max) => [0, max > 0 ? max * 1.1 : 1] } },
    axes: [
      {
        ...axis,
        size: 26,
        grid: { show: false },
        splits: (plot) => timeTicks(plot).map(({ ms }) => ms),
        values: (plot) => timeTicks(plot).map(({ text }) => text),
      },
      {
        ...axis,
        ...(format === seconds && { incrs: SECOND_STEPS }),
        size: 72,
        space: 32,
        grid: { stroke: color("line"), width: 1 },
        values: (_, values) => values.map(format),
      },
    ],
    series: [
      {},
      ...series.map((_, index) => {
        const stroke = color(`series-${index}`);
        return { stroke, width: 1.5, fill: series.length <= 2 ? `${stroke}1a` : undefined, points: { show: false } };
      }),
    ],
  };
}

/**
 * The legend has the values under the pointer, or the newest.
 * @param {{points: import("../lib/api.js").Fields[], curves: Record<string, string>, format: Format}} props curves: the field of each label
 */
export function Chart({ points, curves, format }) {
  const times = points.map((point) => point.time_ms);
  const series = Object.entries(curves).map(([label, field]) => ({ label, values: points.map((point) => point[field]) }));
  const hasCurve = times.length >= 2 && series.some(({ values }) => values.some((value) => value != null));
  const { element, width } = useWidth();
  const plot = useRef(/** @type {uPlot | null} */ (null));
  const [cursor, setCursor] = useState(/** @type {number | null} */ (null));
  const data = /** @type {uPlot.AlignedData} */ ([times, ...series.map(({ values }) => values)]);
  useLayoutEffect(() => {
    if (!width || !element.current || !hasCurve) return;
    plot.current = new uPlot(optionsOf(series, format, width, setCursor), data, element.current);
    return () => {
      plot.current?.destroy();
      plot.current = null;
    };
  }, [width, hasCurve, format, useStore(theme), useStore(zone)]);
  useLayoutEffect(() => plot.current?.setData(data), [points]);

  const index = cursor !== null && cursor < times.length ? cursor : times.length - 1;
  return html`<figure class="chart">
    <figcaption>
      <ul class="legend">
        ${series.map(({ label, values }, at) => html`<li><i class="swatch series-${at}" />${label}<b>${format(values[index])}</b></li>`)}
      </ul>
      <span class="muted">${index >= 0 && clock(times[index])} ${zoneName()}</span>
    </figcaption>
    <div class="plot" ref=${element} />
    ${!hasCurve &&
      html`<p class="muted waiting">${times.length < 2 ? "The curve appears after two samples." : "No values in this time."}</p>`}
  </figure>`;
}
