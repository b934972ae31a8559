// The message browser: pages of records from a position, a search, or the live tail.
import { ChevronLeft, ChevronRight, Download, Pause, Plus, Radio, Search as SearchIcon, SlidersHorizontal } from "lucide";
import { useLayoutEffect, useState } from "preact/hooks";
import { counted } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { setQuery, usePlace } from "../lib/router.js";
import { PositionInputs } from "../parts/position.js";
import { Button, Command, Muted } from "../ui/basics.js";
import { Checkbox, Input, Select, TimeInput, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { CHOICE, commandOf, filtersIn, isFollowing, isSearch, readingOf, startOf } from "./choice.js";
import { OnDecoders } from "./decoded.js";
import { Export } from "./export.js";
import { RecordDialog } from "./record.js";
import { Gaps, PAGE_RECORDS, ROW_BYTES, Rows } from "./rows.js";
import { Search } from "./search.js";
import { Tail } from "./tail.js";

/** @typedef {import("./choice.js").Choice} Choice */
/** @typedef {import("../lib/html.js").Content} Content */

const FILTERS = ["key", "header", "grep", "field", "partition", "to", "until", "uncommitted", "stored"];
const FILTERS_MAX = { header: 8, field: 4 }; // as in the API
const STARTS = { latest: "Newest", earliest: "Oldest", offset: "Offset", time: "Time" };
const ENDS = { latest: "The end", offset: "Offset", time: "Time" };

/** @param {{fields: import("./choice.js").Reading, start: object | null, actions: Content}} props Without a start, the newest come first. */
function Pages({ fields, start, actions }) {
  const [page, setPage] = useState(/** @type {Partial<typeof fields>} */ (start ? { ...start, limit: PAGE_RECORDS } : { last: PAGE_RECORDS }));
  const query = useQuery("GET /topics/{topic}/records", { ...fields, ...page }, { everyMs: 0 });
  /** @param {Api.Result<"GET /topics/{topic}/records">} result */
  const show = ({ records, errors, previous, cursor, at_end, undecoded_records, deleted_offsets, unstable_offsets }) => {
    const older = { label: "Older", disabled: previous === null, onClick: () => previous && setPage({ last: PAGE_RECORDS, before: previous }) };
    const newer = { label: "Newer", disabled: at_end, onClick: () => setPage({ limit: PAGE_RECORDS, cursor }) };
    const [back, forward] = start ? [older, newer] : [newer, older];
    return html`
      <div class="progress">
        <${Muted}>${counted(records.length, "record")}, the ${start ? "oldest" : "newest"} first<//>
        <div class="actions">
          ${records.length > 0 && actions}
          <${Button} icon=${ChevronLeft} ...${back}>${back.label}<//>
          <${Button} class="button forward" icon=${ChevronRight} ...${forward}>${forward.label}<//>
        </div>
      </div>
      <${Gaps} errors=${errors} deleted=${page.last ? 0 : deleted_offsets} unstable=${at_end ? unstable_offsets : 0} />
      <${Rows} records=${start ? records : records.toReversed()} undecoded=${undecoded_records} />
      ${!records.length && html`<${Empty} title=${previous === null ? "No records" : "No records from here on"} />`}
    `;
  };
  return html`<${Loaded} query=${query}>${show}<//>`;
}

/** @param {{topic: string, choice: Choice, actions: Content}} props */
function Results({ topic, choice, actions }) {
  const fields = { ...readingOf(topic, choice), cut_bytes: ROW_BYTES };
  if (choice.live) return html`<${Tail} fields=${fields} isStopped=${!isFollowing(choice)} actions=${actions} />`;
  return html`<${isSearch(choice) ? Search : Pages} fields=${fields} start=${startOf(choice)} actions=${actions} />`;
}

/** @param {{label: string, placeholder: string, max: number, value: string, onChange: (value: string) => void}} props */
function FilterList({ label, placeholder, max, value, onChange }) {
  const lines = value.split("\n");
  const input = (line, at) =>
    html`<${Input} wide label=${at ? `${label} ${at + 1}` : label} placeholder=${placeholder} value=${line}
      onChange=${(text) => onChange(lines.with(at, text).join("\n"))} />`;
  return html`
    ${lines.map(input)}
    <${Button} kind="quiet" icon=${Plus} label="Add a filter: ${label}" disabled=${lines.length >= max || !lines.at(-1)}
      onClick=${() => onChange(`${value}\n`)} />
  `;
}

/**
 * A narrow screen folds the inputs and the command away, so that the records come first.
 * @param {{partitions: number, choice: Choice, command: string, onChoose: (choice: Choice) => void}} props
 */
function Controls({ partitions, choice, command, onChoose }) {
  const [isOpen, setOpen] = useState(false);
  const isLive = isFollowing(choice);
  const chosen = FILTERS.filter((name) => choice[name] !== CHOICE[name]);
  const [form, bind, setForm] = useForm(choice);
  useLayoutEffect(() => setForm(choice), [JSON.stringify(choice)]);
  const submit = (event) => {
    event.preventDefault();
    onChoose({ ...form, live: isLive ? "true" : "" });
  };
  const toggleLive = () => {
    const live = isLive ? "stopped" : "true";
    if (choice.live && JSON.stringify(form) === JSON.stringify(choice)) setQuery({ live }); // the same tail goes on
    else onChoose({ ...form, live });
  };
  return html`<form class=${classes("record-filters", !isOpen && "folded")} onSubmit=${submit} onInvalidCapture=${() => setOpen(true)}>
    <div class="toolbar">
      <${Input} wide label="Key" placeholder="user-* or re:^user" ...${bind("key")} />
      <${FilterList} max=${FILTERS_MAX.header} label="Header" placeholder="NAME or NAME=GLOB" ...${bind("header")} />
      <${Input} wide label="Value contains" placeholder="text or re:^text" ...${bind("grep")} />
      <${FilterList} max=${FILTERS_MAX.field} label="JSON field" placeholder=".id=7, or .id to show it" ...${bind("field")} />
    </div>
    <div class="toolbar">
      <${Input} label="Partition" type="number" min="0" max=${partitions - 1} placeholder="all ${partitions}" ...${bind("partition")} />
      ${!isLive &&
        html`<${PositionInputs} label="From" options=${STARTS} to=${form.to} bind=${bind} />
          <${Select} label="Until" options=${ENDS} ...${bind("until")} />
          ${form.until === "time" && html`<${TimeInput} label="Before" ...${bind("end_time")} />`}
          ${form.until === "offset" && html`<${Input} label="Before offset" type="number" min="0" ...${bind("end_offset")} />`}`}
      <${Checkbox} label="Include open and aborted transactions" value=${Boolean(form.uncommitted)}
        onChange=${(isOn) => bind("uncommitted").onChange(isOn ? "true" : "")} />
      <${Checkbox} label="Do not decode" value=${Boolean(form.stored)} onChange=${(isOn) => bind("stored").onChange(isOn ? "true" : "")} />
      <div class="actions">
        <${Button} class="button narrow-only" icon=${SlidersHorizontal} aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
          Filters${chosen.length > 0 && ` (${chosen.length})`}
        <//>
        <${Button} icon=${isLive ? Pause : Radio} onClick=${toggleLive}>${isLive ? "Stop the tail" : "Live tail"}<//>
        <${Button} type="submit" kind="primary" icon=${SearchIcon}>${isLive ? "Apply" : isSearch(form) ? "Search" : "Show"}<//>
      </div>
    </div>
    <${Command} text=${command} />
  </form>`;
}

/** @param {{topic: {name: string, partitions: number}}} props */
export function Messages({ topic: { name, partitions } }) {
  const { query } = usePlace();
  const choice = /** @type {Choice} */ (
    Object.fromEntries(Object.entries(CHOICE).map(([field, fallback]) => [field, query[field] ?? fallback]))
  );
  const [runs, setRuns] = useState(0);
  const [decoders, setDecoders] = useState("");
  const [exported, setExported] = useState(/** @type {{number: number, choice: Choice} | null} */ (null));
  const exportButton = html`<${Button} icon=${Download} title="Save all records of this range that match, as mq consume -J prints them"
    onClick=${() => setExported({ number: (exported?.number ?? 0) + 1, choice })}>Export<//>`;
  /** @param {Choice} chosen */
  const onChoose = (chosen) => {
    setQuery({ ...chosen, header: filtersIn(chosen.header).join("\n"), field: filtersIn(chosen.field).join("\n"), since: null });
    setRuns(runs + 1);
  };
  const [partition, offset] = query.record?.split(":").map(Number) ?? [];
  return html`
    <${Card}>
      <${Controls} partitions=${partitions} choice=${choice} command=${commandOf(name, choice, decoders)} onChoose=${onChoose} />
    <//>
    ${exported && html`<${Export} key=${exported.number} topic=${name} choice=${exported.choice} onClose=${() => setExported(null)} />`}
    <${OnDecoders.Provider} value=${setDecoders}>
      <${Card}>
        <${Results} key=${JSON.stringify([runs, { ...choice, live: Boolean(choice.live) }])} topic=${name} choice=${choice}
          actions=${exportButton} />
      <//>
    <//>
    ${query.record &&
      html`<${RecordDialog} topic=${name} partition=${partition} offset=${offset} decode=${!choice.stored}
        onClose=${() => setQuery({ record: null })} />`}
  `;
}
