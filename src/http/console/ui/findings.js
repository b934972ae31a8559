// The answers of `mq explain`.
import { ChevronDown, CircleAlert, CircleCheck, Info, TriangleAlert } from "lucide";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Badge, Command, Icon, Muted } from "./basics.js";
import { Card } from "./layout.js";
import { Loaded } from "./states.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const EXPLAIN_EVERY_MS = 10000; // the rules ask every broker
const LOOKS = { problem: ["bad", CircleAlert], warning: ["warn", TriangleAlert], info: ["info", Info] };

/** @param {{finding: Fields, isOpen?: boolean}} props */
export function Finding({ finding: { severity, summary, cause, evidence, next }, isOpen = severity !== "info" }) {
  const [tone, icon] = LOOKS[severity];
  return html`<li class=${tone}>
    <${Icon} shape=${icon} />
    <details open=${isOpen}>
      <summary><span>${summary} <${Badge} tone=${tone} title=${severity}>${cause}<//></span><${Icon} shape=${ChevronDown} /></summary>
      <ul class="evidence">${evidence.map((fact) => html`<li>${fact}</li>`)}</ul>
      ${next && html`<${Command} text=${next} />`}
    </details>
  </li>`;
}

const AllWell = () => html`<li class="good"><${Icon} shape=${CircleCheck} /><b>No problem was found.</b></li>`;

/** @param {{route: string, fields: Fields, command: string}} props */
export function Findings({ route, fields, command }) {
  const query = useQuery(route, fields, { everyMs: EXPLAIN_EVERY_MS });
  return html`<${Card} title="Findings" actions=${html`<${Muted}><code class="selectable">${command}</code><//>`}>
    <${Loaded} quiet query=${query}>
      ${({ findings }) =>
        html`<ul class="findings">
          ${findings.every(({ severity }) => severity === "info") && html`<${AllWell} />`}
          ${findings.map((finding) => html`<${Finding} finding=${finding} />`)}
        </ul>`}
    <//>
  <//>`;
}
