// The heat map: the busiest partitions over time, and the keys of the chosen one.
import { Flame } from "lucide";
import { mq } from "../lib/command.js";
import { byteRate, bytes, counted, percent, rate, sum } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link, setQuery, usePlace } from "../lib/router.js";
import { useStore } from "../lib/store.js";
import { clock, zone } from "../lib/time.js";
import { Brief } from "../records/value.js";
import { Command, Meter, Muted } from "../ui/basics.js";
import { Switch } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, figure, Table } from "../ui/table.js";
import { TimeAxis } from "../ui/timeline.js";
import { useWindow, WindowSwitch } from "../ui/window.js";
import { SAMPLE_MS, SAMPLE_WINDOWS } from "./traffic.js";

const LEVELS = 8; // of style/maps.css, beside the level 0 for no traffic
const HOT_FACTOR = 25; // the usual partition then has the level 2
// The scale ends no lower than `hot`, so that little traffic is never red.
const MEASURES = {
  in: { label: "Bytes in", field: "bytes_in_per_second", format: byteRate, hot: 100e3 },
  records: { label: "Records in", field: "records_in_per_second", format: rate, hot: 1000 },
  out: { label: "Bytes out", field: "bytes_out_per_second", format: byteRate, hot: 100e3 },
};
const MEASURE_LABELS = Object.fromEntries(Object.entries(MEASURES).map(([key, { label }]) => [key, label]));

/** @param {Api.HeatRow} row */
const nameOf = ({ topic, partition }) => `${topic}:${partition}`;

/** @param {number[][]} rows The median of the partitions' mean rates while they have traffic. */
function usualRate(rows) {
  const means = rows.map((values) => sum(values) / values.filter(Boolean).length).filter(Boolean);
  return means.toSorted((a, b) => a - b)[Math.floor((means.length - 1) / 2)] ?? 0;
}

/**
 * The scale is a square root, so that small rates show.
 * @param {{values: (number | null)[], most: number, describe: (index: number) => string}} props
 */
function Cells({ values, most, describe }) {
  const levelOf = (/** @type {number | null} */ value) => (value === null ? "unknown" : Math.ceil(Math.sqrt(value / most) * LEVELS));
  const point = ({ currentTarget, offsetX }) => {
    currentTarget.title = describe(Math.min(Math.floor((offsetX / currentTarget.clientWidth) * values.length), values.length - 1));
  };
  return html`<span class="cells" onMouseMove=${point}>
    <svg viewBox="0 0 ${values.length} 1" preserveAspectRatio="none" aria-hidden="true">
      ${values.map((value, x) => html`<rect x=${x} width="0.9" height="1" class="level-${levelOf(value)}" />`)}
    </svg>
  </span>`;
}

/** @param {{map: Api.Result<"GET /cluster/heat-map">, measure: (typeof MEASURES)["in"], chosen: string}} props */
function Grid({ map: { items, times_ms, step_ms, complete_since_ms, unavailable_brokers }, measure: { field, format, hot }, chosen }) {
  useStore(zone);
  const rates = items.map((row) => row[field]);
  const most = Math.max(hot, HOT_FACTOR * usualRate(rates), ...rates.flat());
  const isComplete = (/** @type {number} */ ms) => ms >= complete_since_ms && !unavailable_brokers.length;
  return html`<div class="heat">
    ${items.map((row) => {
      const values = row[field].map((value, at) => value || (isComplete(times_ms[at]) ? 0 : null));
      const now = format(values.at(-2) ?? values.at(-1));
      return html`<button type="button" class="lane" aria-label="${nameOf(row)}, ${now}" aria-pressed=${nameOf(row) === chosen}
        onClick=${() => setQuery({ partition: nameOf(row) })}>
        <span class="label" title=${nameOf(row)}><span>${row.topic}</span><span>:${row.partition}</span></span>
        <${Cells} values=${values} most=${most} describe=${(index) => `${clock(times_ms[index])}: ${format(values[index])}`} />
        <span class="now">${now}</span>
      </button>`;
    })}
    <${TimeAxis} from=${times_ms[0]} to=${times_ms[times_ms.length - 1] + step_ms} />
    <div class="scale muted">
      unknown <i class="level-unknown" />
      0 ${Array.from({ length: LEVELS + 1 }, (_, level) => html`<i class="level-${level}" />`)} ${format(most)}
    </div>
  </div>`;
}

/** @type {(topic: string, use: Api.KeyUse) => string | undefined} The link to a key's records, if a search can name the key. */
const searchLink = (topic, { key, key_bytes, partition }) =>
  typeof key === "string" && key_bytes <= 256
    ? link(["topics", topic, "messages"], {
        to: "earliest",
        partition,
        key: /^[\w.@/-]+$/.test(key) ? key : `re:^${key.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}$`,
      })
    : undefined;

/** @param {{topic: string, partition?: number}} props */
function Keys({ topic, partition }) {
  const query = useQuery("GET /topics/{topic}/keys", { topic, partition, limit: 6 }, { everyMs: 15000 });
  const columns = [
    column("Key", (use) => html`<a href=${searchLink(topic, use)}><${Brief} value=${use.key} /></a>`, "wide"),
    figure("Partition", "partition"),
    figure("Records", "records"),
    figure("Size", "bytes", bytes),
    column("Share", ({ share }) => html`${percent(share)} <${Meter} share=${share} tone=${share >= 0.3 && "warn"} />`, "number"),
  ];
  const name = partition === undefined ? topic : `${topic}:${partition}`;
  const note = query.data && `in a sample of ${counted(query.data.sampled_records, "recent record")}`;
  const details =
    partition !== undefined && html`<a class="more" href=${link(["topics", topic, "partitions", partition])}>Open the partition</a>`;
  return html`<${Card} title="Top keys of ${name}" note=${note} actions=${details}>
    <${Loaded} query=${query}>${({ items }) => html`<${Table} columns=${columns} rows=${items} empty="No recent record has a key" />`}<//>
    <${Command} text=${mq("topic keys", [topic], { "-o": "-10000" })} />
  <//>`;
}

/** @param {{topic?: string}} props Without a topic, it shows all. */
export function HeatMap({ topic }) {
  const { query } = usePlace();
  const measure = Object.hasOwn(MEASURES, query.measure) ? query.measure : "in";
  const map = useQuery(
    "GET /cluster/heat-map",
    { topic, window_ms: useWindow(SAMPLE_WINDOWS), limit: 20 },
    { everyMs: SAMPLE_MS, keepsRows: true },
  );
  const rows = map.data?.items.toSorted((a, b) => sum(b[MEASURES[measure].field]) - sum(a[MEASURES[measure].field])) ?? [];
  const chosen = query.partition ?? (rows.length ? nameOf(rows[0]) : topic);
  const [keyTopic, partition] = chosen?.split(":") ?? [];
  const actions = html`<${Switch} label="Measure" options=${MEASURE_LABELS} value=${measure}
    onChange=${(measure) => setQuery({ measure })} />
    <${WindowSwitch} choices=${SAMPLE_WINDOWS} />`;
  const draw = (data) => html`<${Grid} map=${{ ...data, items: rows }} measure=${MEASURES[measure]} chosen=${chosen} />`;
  const idle = html`<${Empty} icon=${Flame} title="No traffic on record">
    <${Muted}>Partitions appear here while clients write or read them.<//>
  <//>`;
  return html`
    <${Card} title="Busiest partitions" note="Warm colors mark rates far above the usual. Choose a row to see its keys." actions=${actions}>
      <${Loaded} query=${map}>${(data) => (rows.length ? draw(data) : idle)}<//>
    <//>
    ${(map.data || map.problem) && keyTopic && html`<${Keys} topic=${keyTopic} partition=${partition && Number(partition)} />`}
  `;
}
