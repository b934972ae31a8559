// The curves of throughput and latency, of the cluster or of one broker.
import { byteRate, duration, rate } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Chart } from "../ui/chart.js";
import { Card, Columns } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { useWindow } from "../ui/window.js";

export const SAMPLE_MS = 5000;
export const SAMPLE_WINDOWS = ["5m", "15m", "1h"];

const CHARTS = [
  { title: "Throughput", format: byteRate, curves: { In: "bytes_in_per_second", Out: "bytes_out_per_second" } },
  { title: "Produce latency", format: duration, curves: { p50: "produce_p50_ms", p99: "produce_p99_ms" } },
  {
    title: "Records and requests",
    format: rate,
    curves: { "Records in": "records_in_per_second", Produces: "produces_per_second", Fetches: "fetches_per_second" },
  },
  { title: "Fetch latency", note: "with the wait for records", format: duration, curves: { p50: "fetch_p50_ms", p99: "fetch_p99_ms" } },
];

/** @param {number} [broker] */
export const useSamples = (broker) =>
  useQuery("GET /cluster/samples", { broker, window_ms: useWindow(SAMPLE_WINDOWS) }, { everyMs: SAMPLE_MS, keepsRows: true });

/** @param {{samples: import("../lib/query.js").Query<Api.Result<"GET /cluster/samples">>}} props */
export function Traffic({ samples }) {
  const points = samples.data?.points;
  if (!points) return html`<${Card} title="Throughput and latency"><${Loaded} query=${samples} /><//>`;
  const missing = samples.data?.unavailable_brokers ?? [];
  const lack = missing.length > 0 && `without broker ${missing.join(", ")}`;
  return html`<${Columns}>
    ${CHARTS.map(({ title, note, format, curves }) =>
      html`<${Card} title=${title} note=${lack || note}><${Chart} points=${points} curves=${curves} format=${format} /><//>`)}
  <//>`;
}
