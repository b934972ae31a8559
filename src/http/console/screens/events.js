// All events, by kind.
import { mq } from "../lib/command.js";
import { html } from "../lib/html.js";
import { setQuery, usePlace } from "../lib/router.js";
import { EVENT_KINDS, EventList } from "../parts/events.js";
import { Select, TimeInput } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";

const KINDS = ["", ...Object.keys(EVENT_KINDS)];

export function Events() {
  const { kind, until } = usePlace().query;
  return html`<${Page} title="Events" command=${mq("cluster events")}>
    <${Card}>
      <div class="toolbar">
        <${Select} label="Kind" options=${KINDS} value=${kind ?? ""} onChange=${(kind) => setQuery({ kind })} />
        <${TimeInput} label="Until" value=${until} onChange=${(until) => setQuery({ until })} />
      </div>
      <${EventList} fields=${{ kind, until_ms: Number(until) >= 0 ? until : undefined }} />
    <//>
  <//>`;
}
