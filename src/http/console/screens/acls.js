// Who may do what: the ACLs, and a check of one request against them.
import { Plus, ShieldCheck, Trash2 } from "lucide";
import { useState } from "preact/hooks";
import { mq } from "../lib/command.js";
import { counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { useQuery } from "../lib/query.js";
import { Badge, Button, Command, Muted } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Finding } from "../ui/findings.js";
import { Checkbox, Input, Select, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, FilterBox, List, Table, tools, useFilter } from "../ui/table.js";

/** @typedef {import("../lib/api.js").Fields} Fields */

const OPERATIONS = [
  "Read",
  "Write",
  "Create",
  "Delete",
  "Alter",
  "Describe",
  "DescribeConfigs",
  "AlterConfigs",
  "ClusterAction",
  "IdempotentWrite",
  "All",
];
const RESOURCES = {
  Topic: { field: "topics", option: "--topic" },
  Group: { field: "groups", option: "--group" },
  TransactionalId: { field: "transactional_ids", option: "--transactional-id" },
  Cluster: { field: "cluster", option: "--cluster" },
};
const REQUEST = { principal: "", operation: "Read", resource_type: "Topic", resource_name: "", host: "" };

/** @param {Fields} acl */
const isCluster = (acl) => acl.resource_type === "Cluster";

/** @param {Fields} form The arguments for one operation on one resource; null if the form is incomplete. */
function requestFields(form) {
  if (!form.principal || !(isCluster(form) || form.resource_name)) return null;
  const resource = { [RESOURCES[form.resource_type].field]: isCluster(form) || [form.resource_name] };
  return { principal: form.principal, host: form.host || undefined, operations: [form.operation], ...resource };
}

/** @param {Fields} acl */
const requestOptions = (acl) => ({
  "--operation": acl.operation,
  [RESOURCES[acl.resource_type]?.option]: acl.resource_type in RESOURCES && (isCluster(acl) || acl.resource_name),
});

/** @param {Fields} acl */
function ruleOptions(acl) {
  const side = acl.permission.toLowerCase();
  return { [`--${side}-principal`]: acl.principal, [`--${side}-host`]: acl.host, ...requestOptions(acl) };
}

const RequestInputs = ({ form, bind }) => html`
  <${Input} label="Principal" placeholder="app or User:app" ...${bind("principal")} />
  <${Select} label="Operation" options=${OPERATIONS} ...${bind("operation")} />
  <${Select} label="Resource" options=${Object.keys(RESOURCES)} ...${bind("resource_type")} />
  <${Input} label="Name" disabled=${isCluster(form)} ...${bind("resource_name")} />
  <${Input} label="From address" placeholder="any" ...${bind("host")} />
`;

const PREFIX = html`<${Badge}>prefix<//>`;
const RULE_COLUMNS = [
  column("Permission", ({ permission }) => html`<${Badge} tone=${permission === "Allow" ? "good" : "bad"}>${permission}<//>`),
  column("Principal", ({ principal }) => html`<span class="name">${principal}</span>`),
  column("Operation", ({ operation }) => operation),
  column(
    "Resource",
    (acl) =>
      html`<${Muted}>${acl.resource_type}<//> ${!isCluster(acl) && acl.resource_name} ${acl.pattern_type === "Prefixed" && PREFIX}`,
    "wide",
  ),
  column("From address", ({ host }) => (host === "*" ? html`<${Muted}>any<//>` : host)),
];

/** @param {Fields} result */
const showRules = ({ acls }) => html`<${Table} columns=${RULE_COLUMNS} rows=${acls} empty="Nothing would change" />`;

function AddAcl() {
  const [form, bind] = useForm({ ...REQUEST, permission: "Allow", prefix: false });
  const request = requestFields(form);
  return html`<${Action} title="Add an ACL" verb="Add" route="POST /acls" preview=${showRules}
    fields=${request && { ...request, permission: form.permission, prefix: form.prefix }}
    command=${mq("acl add", [], { ...ruleOptions(form), "--prefix": form.prefix })}
    done=${({ acls }) => `Added ${counted(acls.length, "ACL")}.`}>
    <${RequestInputs} form=${form} bind=${bind} />
    <${Select} label="Permission" options=${["Allow", "Deny"]} ...${bind("permission")} />
    <${Checkbox} label="The name is a prefix" ...${bind("prefix")} />
  <//>`;
}

/** @param {{acl: Fields}} props */
const RemoveAcl = ({ acl }) =>
  html`<${Action} destructive title="Remove this ACL?" verb="Remove" route="DELETE /acls" fields=${acl} preview=${showRules}
    done="Removed the ACL."
    command=${mq("acl remove", [], { ...ruleOptions(acl), "--resource-pattern-type": acl.pattern_type.toLowerCase(), "--yes": true })} />`;

const COLUMNS = [
  ...RULE_COLUMNS,
  tools((acl) => html`<${DialogButton} kind="quiet" icon=${Trash2} label="Remove the ACL" dialog=${html`<${RemoveAcl} acl=${acl} />`} />`),
];

/** @param {{form: Fields}} props */
function Decisions({ form }) {
  const query = useQuery("GET /acls/check", requestFields(form) ?? {}, { everyMs: 0 });
  const findingOf = ({ allowed, operation, resource, reason, commands }, principal) => ({
    severity: allowed ? "info" : "problem",
    cause: allowed ? "allowed" : "denied",
    summary: `${principal} may ${allowed ? "" : "not "}${operation} ${resource}.`,
    evidence: [reason],
    next: commands.join("\n"),
  });
  return html`<${Command} text=${mq("acl check", [], { "--as": form.principal, "--host": form.host, ...requestOptions(form) })} />
    <${Loaded} query=${query}>
      ${({ decisions, principal, acls_only }) => html`
        <ul class="findings">${decisions.map((decision) => html`<${Finding} isOpen finding=${findingOf(decision, principal)} />`)}</ul>
        ${acls_only &&
          html`<p class="partial">Only the ACLs count here. You may not see super.users and allow.everyone.if.no.acl.found.</p>`}
      `}
    <//>`;
}

function Check() {
  const [form, bind] = useForm(REQUEST);
  const [asked, setAsked] = useState(/** @type {Fields | null} */ (null));
  const submit = (event) => {
    event.preventDefault();
    setAsked(form);
  };
  return html`<${Card} title="Check a permission" note="May this principal do this, and which rule decides?">
    <form class="toolbar" onSubmit=${submit}>
      <${RequestInputs} form=${form} bind=${bind} /><${Button} type="submit" disabled=${!requestFields(form)}>Check<//>
    </form>
    ${asked && html`<${Decisions} form=${asked} />`}
  <//>`;
}

export function Acls() {
  const principal = useFilter();
  const add = html`<${DialogButton} kind="primary" icon=${Plus} dialog=${html`<${AddAcl} />`}>Add ACL<//>`;
  const empty = html`<${Empty} icon=${ShieldCheck} title=${principal ? "No ACL names this principal" : "No ACLs"} />`;
  return html`<${Page} title="ACLs" actions=${add} command=${mq("acl list", [], { "--principal": principal })}>
    <${Check} />
    <${Card} title="Rules" note="A Deny wins over an Allow." actions=${html`<${FilterBox} label="Rules of one principal" />`}>
      <${List} route="GET /acls" fields=${{ principal }} columns=${COLUMNS} empty=${empty} />
    <//>
  <//>`;
}
