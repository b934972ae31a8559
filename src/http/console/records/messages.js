// The message browser: pages of records from a position, a search, or the live tail.
import { ChevronLeft, ChevronRight, Pause, Radio, Search as SearchIcon } from "lucide";
import { useLayoutEffect, useState } from "preact/hooks";
import { mq } from "../lib/command.js";
import { counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { setQuery, usePlace } from "../lib/router.js";
import { pointOf, PositionInputs } from "../parts/position.js";
import { Button, Command, Muted } from "../ui/basics.js";
import { Checkbox, Input, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { RecordDialog } from "./record.js";
import { PAGE_RECORDS, ROW_BYTES, Rows } from "./rows.js";
import { Search, SEARCH_HITS, Tail } from "./streams.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

/** What the URL holds, with the defaults. */
const CHOICE = { partition: "", to: "latest", offset: "", time: "", key: "", header: "", grep: "", uncommitted: "", live: "" };
/** @typedef {typeof CHOICE} Choice */

const STARTS = { earliest: "Oldest", offset: "Offset", time: "Time" };

/** @param {Choice} choice */
const isSearch = ({ key, header, grep }) => Boolean(key || header || grep);

/** @param {Choice} choice A search runs forward, so it cannot begin at the newest record. */
const startOf = (choice) => (choice.to === "latest" && isSearch(choice) ? "earliest" : choice.to);

/** @type {(topic: string, choice: Choice) => string} */
function commandOf(topic, choice) {
  const common = { "-p": choice.partition, "--read-uncommitted": Boolean(choice.uncommitted), "-J": true };
  const to = startOf(choice);
  if (choice.live || to === "latest")
    return mq("consume", [topic], { "--tail": PAGE_RECORDS, "--follow": Boolean(choice.live), ...common });
  const filters = isSearch(choice)
    ? { "--key": choice.key, "--header": choice.header, "--grep": choice.grep, "-n": SEARCH_HITS }
    : { "--order": "time", "-n": PAGE_RECORDS };
  return mq("consume", [topic], { "-o": pointOf({ ...choice, to }), ...filters, "-e": true, ...common });
}

/** @param {{fields: Fields, start: Fields | null}} props Without a start, it shows the newest records first. */
function Pages({ fields, start }) {
  const [page, setPage] = useState(/** @type {Fields} */ (start ? { ...start, limit: PAGE_RECORDS } : { last: PAGE_RECORDS }));
  const query = useQuery("GET /topics/{topic}/records", { ...fields, ...page }, { everyMs: 0 });
  const show = ({ records, errors, previous, cursor, at_end }) => {
    const older = { label: "Older", disabled: previous === null, onClick: () => setPage({ last: PAGE_RECORDS, before: previous }) };
    const newer = { label: "Newer", disabled: at_end, onClick: () => setPage({ limit: PAGE_RECORDS, cursor }) };
    const [back, forward] = start ? [older, newer] : [newer, older];
    return html`
      <div class="progress">
        <${Muted}>${counted(records.length, "record")}, the ${start ? "oldest" : "newest"} first<//>
        <div class="actions">
          <${Button} icon=${ChevronLeft} ...${back}>${back.label}<//>
          <${Button} class="button forward" icon=${ChevronRight} ...${forward}>${forward.label}<//>
        </div>
      </div>
      <${Rows} records=${start ? records : records.toReversed()} errors=${errors} />
      ${!records.length && html`<${Empty} title=${previous ? "No records from here on" : "No records"} />`}
    `;
  };
  return html`<${Loaded} query=${query}>${show}<//>`;
}

/** @param {{topic: string, choice: Choice}} props */
function Results({ topic, choice }) {
  const isolation = choice.uncommitted ? "read_uncommitted" : undefined;
  const fields = { topic, partition: choice.partition || undefined, isolation, cut_bytes: ROW_BYTES };
  if (choice.live) return html`<${Tail} fields=${fields} />`;
  const start = { earliest: {}, offset: { offset: choice.offset || 0 }, time: { time_ms: choice.time || 0 } }[startOf(choice)] ?? null;
  if (!isSearch(choice)) return html`<${Pages} fields=${fields} start=${start} />`;
  const filters = { key: choice.key || undefined, header: choice.header || undefined, grep: choice.grep || undefined };
  return html`<${Search} fields=${{ ...fields, ...start, ...filters }} />`;
}

/** @param {{partitions: number, choice: Choice, onChoose: (choice: Choice) => void}} props */
function Controls({ partitions, choice, onChoose }) {
  const [form, bind, setForm] = useForm(choice);
  useLayoutEffect(() => setForm(choice), [JSON.stringify(choice)]);
  const submit = (event) => {
    event.preventDefault();
    onChoose({ ...form, live: "" });
  };
  const toggleLive = () =>
    onChoose({ ...CHOICE, partition: form.partition, uncommitted: form.uncommitted, live: choice.live ? "" : "true" });
  return html`<form onSubmit=${submit}>
    <div class="toolbar">
      <${Input} wide label="Key" placeholder="user-* or re:^user" ...${bind("key")} />
      <${Input} wide label="Header" placeholder="NAME or NAME=GLOB" ...${bind("header")} />
      <${Input} wide label="Value contains" placeholder="an RE2 expression" ...${bind("grep")} />
    </div>
    <div class="toolbar">
      <${Input} label="Partition" type="number" min="0" max=${partitions - 1} placeholder="all ${partitions}" ...${bind("partition")} />
      <${PositionInputs} label="From" options=${isSearch(form) ? STARTS : { latest: "Newest", ...STARTS }} to=${startOf(form)}
        bind=${bind} />
      <${Checkbox} label="Include open and aborted transactions" value=${Boolean(form.uncommitted)}
        onChange=${(isOn) => bind("uncommitted").onChange(isOn ? "true" : "")} />
      <div class="actions">
        <${Button} icon=${choice.live ? Pause : Radio} onClick=${toggleLive}>${choice.live ? "Stop the tail" : "Live tail"}<//>
        <${Button} type="submit" kind="primary" icon=${SearchIcon}>${isSearch(form) ? "Search" : "Show"}<//>
      </div>
    </div>
  </form>`;
}

/** @param {{topic: Fields}} props */
export function Messages({ topic: { name, partitions } }) {
  const { query } = usePlace();
  const choice = /** @type {Choice} */ (
    Object.fromEntries(Object.entries(CHOICE).map(([field, fallback]) => [field, query[field] ?? fallback]))
  );
  const [runs, setRuns] = useState(0);
  const onChoose = (chosen) => {
    setQuery(chosen);
    setRuns(runs + 1);
  };
  const [partition, offset] = query.record?.split(":").map(Number) ?? [];
  return html`
    <${Card}>
      <${Controls} partitions=${partitions} choice=${choice} onChoose=${onChoose} /><${Command} text=${commandOf(name, choice)} />
    <//>
    <${Card}><${Results} key="${runs} ${JSON.stringify(choice)}" topic=${name} choice=${choice} /><//>
    ${query.record &&
      html`<${RecordDialog} topic=${name} partition=${partition} offset=${offset} onClose=${() => setQuery({ record: null })} />`}
  `;
}
