// The message browser: pages of records from a position, a search, or the live tail.
import { ChevronLeft, ChevronRight, Pause, Plus, Radio, Search as SearchIcon, SlidersHorizontal } from "lucide";
import { useLayoutEffect, useState } from "preact/hooks";
import { mq } from "../lib/command.js";
import { counted } from "../lib/format.js";
import { classes, html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { setQuery, usePlace } from "../lib/router.js";
import { pointOf, PositionInputs } from "../parts/position.js";
import { Button, Command, Muted } from "../ui/basics.js";
import { Checkbox, Input, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { decodeOptions, OnDecoders } from "./decoded.js";
import { RecordDialog } from "./record.js";
import { PAGE_RECORDS, ROW_BYTES, Rows } from "./rows.js";
import { Search, SEARCH_HITS, Tail } from "./streams.js";
import { Export } from "./whole.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

/** What the URL holds, with the defaults. */
const CHOICE = {
  partition: "", to: "latest", offset: "", time: "", key: "", header: "", grep: "", field: "", uncommitted: "", stored: "", live: "",
};
/** @typedef {typeof CHOICE} Choice */

const FILTERS = ["key", "header", "grep", "field", "partition", "to", "uncommitted", "stored"];
const FILTERS_MAX = { header: 8, field: 4 }; // as in the API
const STARTS = { latest: "Newest", earliest: "Oldest", offset: "Offset", time: "Time" };

/** @param {Fields} choice */
const isSearch = ({ key, header, grep, field }) => Boolean(key || header || grep || field);

/** @param {string} text It is literal, unless it begins with "re:". The API and --grep take an RE2 expression. */
const expressionOf = (text) => (text.startsWith("re:") ? text.slice(3) : text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));

/** @param {string} text Several filters of one kind, a line for each. */
const filtersIn = (text) => text.split("\n").filter(Boolean);

/** @param {string} field A bare path only chooses what the rows show. */
const isComparison = (field) => /[=<>]/.test(field);

/** @param {Choice} choice The filters as the API takes them. */
const filtersOf = ({ key, header, grep, field }) => ({
  key: key || undefined,
  header: header ? filtersIn(header) : undefined,
  grep: expressionOf(grep) || undefined,
  field: field ? filtersIn(field) : undefined,
});

/** @type {(topic: string, choice: Choice, decoders: string) => string} */
function commandOf(topic, choice, decoders) {
  const { key, header, grep, field } = filtersOf(choice);
  const filters = { "--key": key, "--header": header, "--grep": grep, "--jq-lite": field?.filter(isComparison) };
  const reading = { "-p": choice.partition, "--read-uncommitted": Boolean(choice.uncommitted), "-J": true };
  const common = { ...decodeOptions(decoders), ...filters, ...reading };
  if (choice.live || choice.to === "latest")
    return mq("consume", [topic], { "--tail": PAGE_RECORDS, "--follow": Boolean(choice.live), ...common });
  const limits = isSearch(choice) ? { "-n": SEARCH_HITS } : { "--order": "time", "-n": PAGE_RECORDS };
  return mq("consume", [topic], { "-o": pointOf(choice), ...limits, "-e": true, ...common });
}

/** @type {(fields: Fields, hasOlder: boolean) => string} A filtered page ends early when its budget is spent. */
function whyEmpty(fields, hasOlder) {
  if (isSearch(fields)) return hasOlder ? "No match in this part; older records remain" : "No record matches";
  return hasOlder ? "No records from here on" : "No records";
}

/** @param {{fields: Fields, start: Fields | null}} props Without a start, it shows the newest records first. */
function Pages({ fields, start }) {
  const [page, setPage] = useState(/** @type {Fields} */ (start ? { ...start, limit: PAGE_RECORDS } : { last: PAGE_RECORDS }));
  const query = useQuery("GET /topics/{topic}/records", { ...fields, ...page }, { everyMs: 0 });
  const show = ({ records, errors, warnings, previous, cursor, at_end, undecoded_records }) => {
    const older = { label: "Older", disabled: previous === null, onClick: () => setPage({ last: PAGE_RECORDS, before: previous }) };
    const newer = { label: "Newer", disabled: at_end, onClick: () => setPage({ limit: PAGE_RECORDS, cursor }) };
    const [back, forward] = start ? [older, newer] : [newer, older];
    return html`
      <div class="progress">
        <${Muted}>${counted(records.length, "record")}, the ${start ? "oldest" : "newest"} first<//>
        <div class="actions">
          <${Export} records=${records} />
          <${Button} icon=${ChevronLeft} ...${back}>${back.label}<//>
          <${Button} class="button forward" icon=${ChevronRight} ...${forward}>${forward.label}<//>
        </div>
      </div>
      <${Rows} records=${start ? records : records.toReversed()} errors=${errors} warnings=${warnings} undecoded=${undecoded_records} />
      ${!records.length && html`<${Empty} title=${whyEmpty(fields, previous !== null)} />`}
    `;
  };
  return html`<${Loaded} query=${query}>${show}<//>`;
}

/** @param {{topic: string, choice: Choice}} props */
function Results({ topic, choice }) {
  const isolation = choice.uncommitted ? "read_uncommitted" : undefined;
  const filters = filtersOf(choice);
  const fields = { topic, ...filters, partition: choice.partition || undefined, isolation, cut_bytes: ROW_BYTES, decode: !choice.stored };
  if (choice.live) return html`<${Tail} fields=${fields} />`;
  const start = { earliest: {}, offset: { offset: choice.offset || 0 }, time: { time_ms: choice.time || 0 } }[choice.to] ?? null;
  if (!isSearch(choice) || !start) return html`<${Pages} fields=${fields} start=${start} />`;
  return html`<${Search} fields=${{ ...fields, ...start }} />`;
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
  const chosen = FILTERS.filter((name) => choice[name] !== CHOICE[name]);
  const [form, bind, setForm] = useForm(choice);
  useLayoutEffect(() => setForm(choice), [JSON.stringify(choice)]);
  const submit = (event) => {
    event.preventDefault();
    onChoose(form);
  };
  const toggleLive = () => onChoose({ ...form, live: choice.live ? "" : "true" });
  return html`<form class=${classes("record-filters", !isOpen && "folded")} onSubmit=${submit} onInvalidCapture=${() => setOpen(true)}>
    <div class="toolbar">
      <${Input} wide label="Key" placeholder="user-* or re:^user" ...${bind("key")} />
      <${FilterList} max=${FILTERS_MAX.header} label="Header" placeholder="NAME or NAME=GLOB" ...${bind("header")} />
      <${Input} wide label="Value contains" placeholder="text or re:^text" ...${bind("grep")} />
      <${FilterList} max=${FILTERS_MAX.field} label="JSON field" placeholder=".id=7, or .id to show it" ...${bind("field")} />
    </div>
    <div class="toolbar">
      <${Input} label="Partition" type="number" min="0" max=${partitions - 1} placeholder="all ${partitions}" ...${bind("partition")} />
      ${!choice.live && html`<${PositionInputs} label="From" options=${STARTS} to=${form.to} bind=${bind} />`}
      <${Checkbox} label="Include open and aborted transactions" value=${Boolean(form.uncommitted)}
        onChange=${(isOn) => bind("uncommitted").onChange(isOn ? "true" : "")} />
      <${Checkbox} label="Do not decode" value=${Boolean(form.stored)} onChange=${(isOn) => bind("stored").onChange(isOn ? "true" : "")} />
      <div class="actions">
        <${Button} class="button narrow-only" icon=${SlidersHorizontal} aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
          Filters${chosen.length > 0 && ` (${chosen.length})`}
        <//>
        <${Button} icon=${choice.live ? Pause : Radio} onClick=${toggleLive}>${choice.live ? "Stop the tail" : "Live tail"}<//>
        <${Button} type="submit" kind="primary" icon=${SearchIcon}>${choice.live ? "Apply" : isSearch(form) ? "Search" : "Show"}<//>
      </div>
    </div>
    <${Command} text=${command} />
  </form>`;
}

/** @param {{topic: Fields}} props */
export function Messages({ topic: { name, partitions } }) {
  const { query } = usePlace();
  const choice = /** @type {Choice} */ (
    Object.fromEntries(Object.entries(CHOICE).map(([field, fallback]) => [field, query[field] ?? fallback]))
  );
  const [runs, setRuns] = useState(0);
  const [decoders, setDecoders] = useState("");
  const onChoose = (chosen) => {
    setQuery({ ...chosen, header: filtersIn(chosen.header).join("\n"), field: filtersIn(chosen.field).join("\n") });
    setRuns(runs + 1);
  };
  const [partition, offset] = query.record?.split(":").map(Number) ?? [];
  return html`
    <${Card}>
      <${Controls} partitions=${partitions} choice=${choice} command=${commandOf(name, choice, decoders)} onChoose=${onChoose} />
    <//>
    <${OnDecoders.Provider} value=${setDecoders}>
      <${Card}><${Results} key="${runs} ${JSON.stringify(choice)}" topic=${name} choice=${choice} /><//>
    <//>
    ${query.record &&
      html`<${RecordDialog} topic=${name} partition=${partition} offset=${offset} decode=${!choice.stored}
        onClose=${() => setQuery({ record: null })} />`}
  `;
}
