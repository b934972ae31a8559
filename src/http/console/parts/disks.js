// How full the disks are, and for how long they last.
import { byteRate, bytes, duration } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Broker, Meter, Muted, Name } from "../ui/basics.js";
import { Card } from "../ui/layout.js";
import { Loaded } from "../ui/states.js";
import { column, figure, minor, Table } from "../ui/table.js";

export const useDiskForecast = () => useQuery("GET /cluster/disk-forecast", {}, { everyMs: 10000 });

/** @param {number | null} days */
export const timeLeft = (days) =>
  days === null ? "Not filling" : days > 365 ? "Over a year" : days >= 2 ? `${Math.floor(days)} days` : duration(days * 86400e3);

/** @param {number | null} days */
export const urgency = (days) => days !== null && days < 7 && (days < 1 ? "bad" : "warn");

/** @param {{free: number, total: number}} props */
export function DiskUse({ free, total }) {
  const share = total ? 1 - free / total : 0;
  return html`<div class="row">
    <${Meter} share=${share} tone=${share > 0.9 && "warn"} />${bytes(free)} <${Muted}>free of ${bytes(total)}<//>
  </div>`;
}

/** @type {import("../ui/table.js").Column<Api.DiskForecast>[]} */
const COLUMNS = [
  column("Broker", ({ broker, path }) => html`<${Broker} id=${broker} />${path && html` <${Muted}>${path}<//>`}`),
  column("Space", (disk) => html`<${DiskUse} free=${disk.free_bytes} total=${disk.total_bytes} />`, "wide"),
  minor(column("Grows fastest", ({ topics }) => topics[0] && html`<${Name} to=${["topics", topics[0].topic]} />`, "wide")),
  minor(figure("Growth", "growth_bytes_per_second", byteRate)),
  column("Full in", ({ days_left }) => html`<span class="toned ${urgency(days_left) || ""}">${timeLeft(days_left)}</span>`, "number"),
];

/** @param {{forecast: import("../lib/query.js").Query<Api.Result<"GET /cluster/disk-forecast">>}} props */
export const Disks = ({ forecast }) =>
  html`<${Card} title="Disks" note="at the present growth, with retention">
    <${Loaded} query=${forecast}>
      ${({ items }) => html`<${Table} columns=${COLUMNS} rows=${items} empty="No broker has reported its disk" />`}
    <//>
  <//>`;
