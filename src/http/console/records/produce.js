// The dialogs that write one record.
import { mq, shellWord } from "../lib/command.js";
import { html } from "../lib/html.js";
import { Action } from "../ui/dialog.js";
import { Checkbox, Input, numberOf, Select, useForm } from "../ui/form.js";

const FORMS = { text: "Text", base64: "Bytes in base64", none: "Null (a tombstone)" };
const IF_UNKNOWN = "The record may have been written.";

/** @param {string} line As `mq produce -H` reads it: the first = or : ends the name, and no blank is dropped. Null: it has no name. */
const headerOf = (line) => /^([^=:]+)[=:](.*)$/s.exec(line)?.slice(1) ?? null;

/** @param {{topic: string}} props */
export function Produce({ topic }) {
  const [form, bind] = useForm({ key: "", value: "", form: "text", headers: "", partition: "" });
  const value = { text: form.value, base64: { base64: form.value.replace(/\s/g, "") }, none: null }[form.form];
  const lines = form.headers.split("\n").filter((line) => line.trim());
  const wrong = lines.find((line) => !headerOf(line));
  const headers = lines.map(headerOf).filter(Boolean);
  const record = { key: form.key || undefined, value, headers: headers.length ? headers : undefined };
  return html`<${Action} title="Produce to ${topic}" verb="Produce" route="POST /topics/{topic}/records" destructive=${value === null}
    fields=${{ topic, ...record, partition: numberOf(form.partition) }} unknown=${IF_UNKNOWN}
    mistake=${wrong && `A header is NAME=VALUE or NAME:VALUE, not “${wrong}”.`}
    command="printf '%s\\n' ${shellWord(JSON.stringify(record))} | ${mq("produce", [topic], { "-J": true, "-p": form.partition })}"
    done=${({ partition, offset }) => `Wrote offset ${offset} of partition ${partition}.`}>
    <${Input} label="Key" placeholder="null" ...${bind("key")} />
    <${Input} label="Partition" type="number" min="0" placeholder="by the key" ...${bind("partition")} />
    ${value !== null && html`<${Input} wide label="Value" rows="6" ...${bind("value")} />`}
    <${Select} label="The value is" options=${FORMS} ...${bind("form")} />
    <${Input} wide label="Headers" rows="2" hint="One NAME=VALUE or NAME:VALUE on each line" ...${bind("headers")} />
  <//>`;
}

/** @param {{record: Api.Record}} props The record must be whole. */
export function SendAgain({ record: { topic, partition, offset, key, value, headers } }) {
  const [form, bind] = useForm({ topic, keepsPartition: true });
  const target = form.keepsPartition && form.topic === topic ? partition : undefined;
  const reading = mq("consume", [topic], { "-p": partition, "-o": `${offset}:${offset + 1}`, "--read-uncommitted": true, "-J": true });
  return html`<${Action} title="Send offset ${offset} of ${topic}:${partition} again" verb="Produce" route="POST /topics/{topic}/records"
    fields=${form.topic ? { topic: form.topic, partition: target, key, value, headers } : null} destructive=${value === null}
    unknown=${IF_UNKNOWN}
    command="${reading} | ${mq("produce", [form.topic || "TOPIC"], { "-J": true, "--timestamp": "now", "-p": target })}"
    done=${(written) => `Wrote offset ${written.offset} of ${form.topic}:${written.partition}.`}>
    <p>The copy has the same key, value and headers, and the current time. In a compacted topic it replaces newer values of its key.</p>
    <${Input} wide label="Topic" ...${bind("topic")} />
    ${form.topic === topic && html`<${Checkbox} label="To the same partition" ...${bind("keepsPartition")} />`}
  <//>`;
}
