// The buttons and dialogs that set and end the silence of a finding.
import { Bell, BellOff } from "lucide";
import { mq } from "../lib/command.js";
import { html } from "../lib/html.js";
import { Action, DialogButton } from "./dialog.js";
import { Input, Select, useForm } from "./form.js";

const ROUTE = "POST /explain/silences";
const HOURS = { 1: "1 hour", 4: "4 hours", 12: "12 hours", 24: "1 day", 168: "7 days", 720: "30 days" };
const KINDS = ["cluster", "broker", "topic", "group", "client"];

/** @param {{kind: string, name: string}} subject */
const subjectWords = ({ kind, name }) => (kind === "cluster" ? [kind] : [kind, name]);

/** @param {Pick<Api.Silence, "cause" | "subject">} silence */
export const silenceText = ({ cause, subject }) => `${cause} of ${subjectWords(subject).join(" ")}`;

/** @type {(verb: string) => (result: Api.Result<typeof ROUTE>) => string} */
const outcome = (verb) => ({ silence, unavailable_brokers }) =>
  [`${verb} ${silenceText(silence)}.`, ...unavailable_brokers.map((id) => `Broker ${id} has not stored that.`)].join(" ");

/** @param {{finding?: Api.Finding}} props */
function SetSilence({ finding }) {
  const [form, bind] = useForm({ cause: finding?.cause ?? "", kind: "group", name: "", hours: "4", ...finding?.subject });
  const { cause, kind, name, hours } = form;
  const hasName = kind !== "cluster";
  const fields = cause && (name || !hasName) ? { cause, kind, name: hasName ? name : "", for_ms: Number(hours) * 3600e3 } : null;
  return html`<${Action} title="Silence a finding" verb="Silence" route=${ROUTE} fields=${fields} done=${outcome("Silenced")}
    command=${mq("explain silence", [cause, ...subjectWords(form)], { "--for": `${hours}h` })}>
    <p>All users stop seeing this finding. The alerts of Prometheus still fire.</p>
    <${Input} label="Cause" placeholder="consumer-absent" ...${bind("cause")} />
    <${Select} label="For" options=${HOURS} ...${bind("hours")} />
    <${Select} label="Subject" options=${KINDS} ...${bind("kind")} />
    ${hasName && html`<${Input} label="Name or id" ...${bind("name")} />`}
  <//>`;
}

/** @param {{silence: Api.Silence}} props */
const EndSilence = ({ silence: { cause, subject } }) =>
  html`<${Action} title="End the silence?" verb="End" route=${ROUTE} fields=${{ cause, ...subject, for_ms: 0 }}
    command=${mq("explain silence", [cause, ...subjectWords(subject)], { "--end": true })} done=${outcome("Ended the silence of")}>
    <p>All users see ${silenceText({ cause, subject })} again.</p>
  <//>`;

/** @param {{finding?: Api.Finding}} props The finding fills in the form. */
export const SilenceButton = ({ finding }) =>
  html`<${DialogButton} icon=${BellOff} dialog=${html`<${SetSilence} finding=${finding} />`}>${finding ? "Silence" : "Add silence"}<//>`;

/** @param {{silence: Api.Silence}} props */
export const EndSilenceButton = ({ silence }) =>
  html`<${DialogButton} icon=${Bell} label="End the silence of ${silenceText(silence)}"
    dialog=${html`<${EndSilence} silence=${silence} />`}>End<//>`;
