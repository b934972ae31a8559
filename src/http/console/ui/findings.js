// The answers of `mq explain`.
import { BellOff, ChevronDown, CircleAlert, CircleCheck, CircleHelp, History, Info, ListChecks, TriangleAlert } from "lucide";
import { useState } from "preact/hooks";
import { isStale } from "../lib/api.js";
import { withBroker } from "../lib/command.js";
import { counted, sum } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { link } from "../lib/router.js";
import { Badge, Button, Command, Icon, Muted, Time } from "./basics.js";
import { EventSummary, Undo } from "./changes.js";
import { Card } from "./layout.js";
import { Prose } from "./prose.js";
import { EndSilenceButton, SilenceButton, silenceText } from "./silences.js";
import { Loaded } from "./states.js";

/** @typedef {Api.Finding & {involved: string[], symptoms: Api.Finding[], alike: number}} Folded */
/** @typedef {Api.Result<"GET /explain">} Explanation */

const EXPLAIN_EVERY_MS = 10000; // the rules ask every broker
const SWEEP_SHOWN = 6;
const SYMPTOMS_SHOWN = 3;
const LOOKS = { problem: ["bad", CircleAlert], warning: ["warn", TriangleAlert], info: ["info", Info] };

/** @param {{severity: string}} finding */
export const toneOf = ({ severity }) => LOOKS[severity][0];

/** @type {<T extends {severity: string}>(findings: T[]) => T[]} Returns the problems, then the warnings. */
export const concernsOf = (findings) => ["problem", "warning"].flatMap((rank) => findings.filter(({ severity }) => severity === rank));

/** @param {Api.Finding} finding */
const involvedIn = ({ involves, subject }) => (involves ?? [subject]).map(({ kind, name }) => `${kind} ${name}`);

/** @param {Api.Finding[]} findings As in `mq explain`, a symptom moves into `symptoms` of its cause, and `alike` counts like findings. */
export function withSymptomsFolded(findings) {
  const shown = /** @type {Folded[]} */ ([]);
  for (const finding of findings) {
    const involved = involvedIn(finding);
    const cause = shown.find((one) => one.cause === finding.symptom_of && involved.some((it) => one.involved.includes(it)));
    const first = finding.like && shown.find((one) => ["like", "cause", "severity"].every((key) => one[key] === finding[key]));
    if (cause) {
      cause.symptoms.push(finding);
    } else if (first) {
      first.alike += 1 + (finding.similar ?? 0);
      first.involved.push(...involved);
    } else {
      shown.push({ ...finding, involved, symptoms: [], alike: finding.similar ?? 0 });
    }
  }
  return shown;
}

/** @param {Explanation} result Returns how many omitted findings no other one stands for. */
export const unlisted = ({ omitted = 0, findings }) => omitted - sum(findings.map(({ similar = 0 }) => similar));

/** @type {(kind: string, name: string, text: string) => import("../lib/html.js").Content} */
const findingsLink = (kind, name, text) =>
  html`<a class="subject" href=${link([`${kind}s`, name, ...(kind === "topic" ? ["explain"] : [])])}>${text}</a>`;

/** @type {(subject: Api.Subject, next: string) => import("../lib/html.js").Content} A finding of the cluster leads where its command does. */
function subjectLink(subject, next) {
  if (subject.kind !== "cluster") return findingsLink(subject.kind, subject.name, `${subject.kind} ${subject.name}`);
  const [, kind, name] = next.match(/^mq explain (broker|topic) (?:-- )?([\w.-]+)$/) ?? [];
  return kind && findingsLink(kind, name, `See ${kind} ${name}`);
}

/** @type {(fact: string, command?: string) => string} */
const withBrokerInAdvice = (fact, command) =>
  command && fact.endsWith(command) ? fact.slice(0, -command.length) + withBroker(command) : fact;

/** @param {Api.Finding} symptom */
const symptomLine = ({ cause, summary, change }) =>
  html`<li>It explains ${cause}: <${Prose} text=${change ? `${summary} That follows a change ${change}` : summary} /></li>`;

/** @param {{finding: Folded, isSweep?: boolean, isOpen?: boolean}} props A sweep starts closed, so that all headlines show at once. */
export function Finding({ finding, isSweep, isOpen = !isSweep && finding.severity !== "info" }) {
  const { severity, summary, cause, evidence, next, subject, change, undo, symptoms = [] } = finding;
  const [tone, icon] = LOOKS[severity];
  // What fails because of it must show while it is closed.
  const failures = symptoms.filter((symptom) => symptom.severity === "problem");
  return html`<li class=${tone}>
    <${Icon} shape=${icon} />
    <details open=${isOpen}>
      <summary>
        <span>
          <span class="headline"><${Prose} text=${summary} /></span>${" "}
          ${finding.alike > 0 && `Likewise ${finding.alike} more: ${finding.like}. `}
          <${Badge} tone=${tone} title=${severity}>${cause}<//> ${isSweep && subjectLink(subject, next)}
          ${failures.slice(0, SYMPTOMS_SHOWN).map((failure) => html`<span class="symptom toned bad"><${Prose} text=${failure.summary} /></span>`)}
          ${failures.length > SYMPTOMS_SHOWN && html`<span class="symptom muted">And ${counted(failures.length - SYMPTOMS_SHOWN, "more problem")}.</span>`}
        </span>
        <${Icon} shape=${ChevronDown} />
      </summary>
      <ul class="evidence">
        ${change && html`<li>It follows a change <${Prose} text=${change} />${undo && undo !== next && html`<${Undo} command=${undo} />`}</li>`}
        ${evidence.map((fact) => html`<li><${Prose} text=${withBrokerInAdvice(fact, finding.advice_command)} /></li>`)}
        ${symptoms.map(symptomLine)}
      </ul>
      <div class="row next-steps">
        ${next && html`<${Command} text=${withBroker(next)} />`}
        ${subject && severity !== "info" && html`<${SilenceButton} finding=${finding} />`}
      </div>
    </details>
  </li>`;
}

/** @param {{tone: string, icon: import("./basics.js").IconShape, title: string, lines: import("../lib/html.js").Content[]}} props */
const Coverage = ({ tone, icon, title, lines }) =>
  html`<li class=${tone}>
    <${Icon} shape=${icon} />
    <details>
      <summary><span>${title}</span><${Icon} shape=${ChevronDown} /></summary>
      <ul class="evidence">${lines.map((line) => html`<li>${line}</li>`)}</ul>
    </details>
  </li>`;

/** @param {Api.Event} event */
const changeLine = (event) =>
  html`<div class="change-line" key=${event.time_ms}><${Time} ms=${event.time_ms} /><div><${EventSummary} isExplained event=${event} /></div></div>`;

/** @param {Api.Silence} silence */
const silenceLine = (silence) =>
  html`<div class="row">
    <span>${silenceText(silence)}, until <${Time} ms=${silence.until_ms} /></span><${EndSilenceButton} silence=${silence} />
  </div>`;

/** @param {Api.Finding[]} findings Their keys keep a finding open when its rank changes. */
function keysOf(findings) {
  const names = findings.map(({ cause, subject }) => `${cause} ${subject.kind} ${subject.name}`);
  return names.map((name, at) => `${names.slice(0, at).filter((other) => other === name).length} ${name}`);
}

/** @param {{result: Explanation, isSweep?: boolean, isOld: boolean}} props */
function FindingList({ result, isSweep, isOld }) {
  const { changes = [], checked = [], unknown = [], silenced = [] } = result;
  const omitted = unlisted(result);
  const findings = withSymptomsFolded(result.findings);
  const [showsAll, setShowsAll] = useState(!isSweep);
  const shown = showsAll ? findings : findings.slice(0, SWEEP_SHOWN);
  const keys = keysOf(shown);
  const isClean = !isOld && !silenced.length && findings.every(({ severity }) => severity === "info");
  return html`<ul class="findings">
      ${shown.map((finding, at) => html`<${Finding} key=${keys[at]} finding=${finding} isSweep=${isSweep} />`)}
      ${changes.length > 0 &&
        html`<${Coverage} tone="info" icon=${History} title=${counted(changes.length, "recent change")} lines=${changes.map(changeLine)} />`}
      ${silenced.length > 0 &&
        html`<${Coverage} tone="info" icon=${BellOff} title=${counted(silenced.length, "silenced finding")}
          lines=${silenced.map(silenceLine)} />`}
      ${unknown.length > 0 && html`<${Coverage} tone="info" icon=${CircleHelp} title="What was not checked" lines=${unknown} />`}
      <${Coverage} tone=${isClean ? "good" : "info"} icon=${isClean ? CircleCheck : ListChecks} lines=${checked}
        title=${isClean ? "These checks found no problem" : "What was checked"} />
    </ul>
    ${shown.length < findings.length &&
      html`<div class="pager"><${Button} onClick=${() => setShowsAll(true)}>Show ${findings.length - shown.length} more<//></div>`}
    ${showsAll && omitted > 0 && html`<p class="partial">Without ${counted(omitted, "finding")} of lower rank.</p>`}`;
}

/** @type {<R extends string>(route: R | null, fields?: Api.Arguments<R>) => import("../lib/query.js").Query<Api.Result<R>>} */
export const useFindings = (route, fields) => useQuery(route, fields, { everyMs: EXPLAIN_EVERY_MS });

/** @param {{query: import("../lib/query.js").Query, command: string, isSweep?: boolean}} props */
export const FindingsCard = ({ query, command, isSweep }) =>
  html`<${Card} title="Findings" actions=${html`<${Muted}><code class="selectable">${command}</code><//>`}>
    <${Loaded} quiet query=${query}>
      ${(result) => html`<${FindingList} result=${result} isSweep=${isSweep} isOld=${Boolean(query.problem) || isStale()} />`}
    <//>
  <//>`;

/** @param {{route: string, fields: import("../lib/api.js").Fields, command: string}} props */
export const Findings = ({ route, fields, command }) => html`<${FindingsCard} query=${useFindings(route, fields)} command=${command} />`;
