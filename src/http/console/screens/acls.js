// Who may do what: the ACLs, and a check of one request against them.
import { Plus, ShieldCheck, Trash2 } from "lucide";
import { useState } from "preact/hooks";
import { exactName, mq, withBroker } from "../lib/command.js";
import { counted } from "../lib/format.js";
import { html } from "../lib/html.js";
import { refresh, useQuery } from "../lib/query.js";
import { RecentChanges } from "../parts/undo.js";
import { Badge, Button, Command, Muted } from "../ui/basics.js";
import { offerUndo } from "../ui/changes.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Finding } from "../ui/findings.js";
import { Checkbox, Input, Select, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty, Loaded } from "../ui/states.js";
import { column, FilterBox, List, minor, Table, tools, useFilter } from "../ui/table.js";

/** @typedef {Pick<Api.Acl, "principal" | "operation" | "resource_type" | "resource_name" | "host">} Request */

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
/** @type {Request} */
const REQUEST = { principal: "", operation: "Read", resource_type: "Topic", resource_name: "", host: "" };

/** @param {Request} acl */
const isCluster = (acl) => acl.resource_type === "Cluster";

/** @param {Request} form The arguments for one operation on one resource; null if the form is incomplete. */
function requestFields(form) {
  if (!form.principal || !(isCluster(form) || form.resource_name)) return null;
  const resource = { [RESOURCES[form.resource_type].field]: isCluster(form) || [form.resource_name] };
  return { principal: form.principal, host: form.host || undefined, operations: [form.operation], ...resource };
}

/** @param {Request} acl */
const requestOptions = (acl) => ({
  "--operation": acl.operation,
  [RESOURCES[acl.resource_type]?.option]: acl.resource_type in RESOURCES && (isCluster(acl) || acl.resource_name),
});

/** @param {Request & {permission: string}} acl */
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
/** @type {import("../ui/table.js").Column<Api.Acl>[]} */
const RULE_COLUMNS = [
  column("Permission", ({ permission }) => html`<${Badge} tone=${permission === "Allow" ? "good" : "bad"}>${permission}<//>`),
  column("Principal", ({ principal }) => html`<span class="name">${exactName(principal)}</span>`, "wide"),
  column("Operation", ({ operation }) => operation),
  column(
    "Resource",
    (acl) =>
      html`<${Muted}>${acl.resource_type}<//> ${!isCluster(acl) && exactName(acl.resource_name)} ${acl.pattern_type === "Prefixed" && PREFIX}
        ${acl.host !== "*" && html`<div class="instead-of-minor"><${Muted}>from<//> ${acl.host}</div>`}`,
    "wide",
  ),
  minor(column("From address", ({ host }) => (host === "*" ? html`<${Muted}>any<//>` : host))),
];

/** @param {{acls: Api.Acl[]}} result */
const showRules = ({ acls }) => html`<${Table} columns=${RULE_COLUMNS} rows=${acls} empty="Nothing would change" />`;

/** @param {Omit<import("../ui/dialog.js").ActionProps, "guarded" | "retype">} props A change of ACLs can lock its author out. */
const AclAction = (props) =>
  html`<${Action} guarded retype=${(/** @type {Api.Result<"PATCH /acls">} */ result) => result.locks_out && "lock me out"}
    retypeLabel="Type “lock me out” to confirm" ...${props} />`;

function AddAcl() {
  const [form, bind] = useForm({ ...REQUEST, permission: "Allow", prefix: false });
  const request = requestFields(form);
  return html`<${AclAction} title="Add an ACL" verb="Add" route="POST /acls" preview=${showRules}
    fields=${request && { ...request, permission: form.permission, prefix: form.prefix }}
    command=${mq("acl add", [], { ...ruleOptions(form), "--prefix": form.prefix })}
    done=${({ acls }) => `Added ${counted(acls.length, "ACL")}.`}>
    <${RequestInputs} form=${form} bind=${bind} />
    <${Select} label="Permission" options=${["Allow", "Deny"]} ...${bind("permission")} />
    <${Checkbox} label="The name is a prefix" ...${bind("prefix")} />
  <//>`;
}

/** @param {{acl: Api.Acl}} props */
const RemoveAcl = ({ acl }) =>
  html`<${AclAction} destructive title="Remove this ACL?" verb="Remove" route="DELETE /acls" fields=${acl} preview=${showRules}
    done="Removed the ACL."
    command=${mq("acl remove", [], { ...ruleOptions(acl), "--resource-pattern-type": acl.pattern_type.toLowerCase(), "--yes": true })} />`;

/** @param {{event: Api.Event}} props */
function UndoAcls({ event }) {
  const values = event.changes.flatMap((change) => change.values);
  /** @type {(side: "from" | "to") => any[]} */
  const aclsOn = (side) => values.filter((value) => value[side]).map((value) => Object.fromEntries(new URLSearchParams(value.from_detail)));
  /** @param {Api.Result<"PATCH /acls">} result */
  const preview = ({ added, removed }) => html`
    ${added.length > 0 && html`<p>To add again:</p>${showRules({ acls: added })}`}
    ${removed.length > 0 && html`<p>To remove:</p>${showRules({ acls: removed })}`}
    ${added.length + removed.length === 0 && html`<p>The change has been taken back already.</p>`}
  `;
  /** @param {Api.Result<"PATCH /acls">} result */
  const pin = ({ added, removed }) => (added.length + removed.length > 0 ? { add: added, remove: removed } : null);
  return html`<${AclAction} title="Take this change of ACLs back?" verb="Take back" route="PATCH /acls" preview=${preview} pin=${pin}
    fields=${{ add: aclsOn("from"), remove: aclsOn("to") }} command=${withBroker(event.undo ?? "")} done="Took the change back.">
    ${event.undo_note && html`<p>${event.undo_note}</p>`}
  <//>`;
}

// The events of mq 0.9.0 have no details.
offerUndo("acl-changed", (event) => (event.changes[0]?.values[0]?.from_detail ? html`<${UndoAcls} event=${event} />` : null));

/** @type {import("../ui/table.js").Column<Api.Acl>[]} */
const COLUMNS = [
  ...RULE_COLUMNS,
  tools((acl) => html`<${DialogButton} kind="quiet" icon=${Trash2} label="Remove the ACL" dialog=${html`<${RemoveAcl} acl=${acl} />`} />`),
];

/** @param {{form: Request}} props The decision follows the ACLs for as long as it is shown. */
function Decisions({ form }) {
  const query = useQuery("GET /acls/check", requestFields(form) ?? undefined);
  /** @type {(decision: Api.Decision, principal: string) => object} */
  const findingOf = ({ allowed, operation, resource, reason, commands }, principal) => ({
    severity: allowed ? "info" : "problem",
    cause: allowed ? "allowed" : "denied",
    summary: `${exactName(principal)} may ${allowed ? "" : "not "}${operation} ${resource}.`,
    evidence: [reason],
    next: commands.join("\n"),
  });
  return html`<${Command} text=${mq("acl check", [], { "--as": form.principal, "--host": form.host, ...requestOptions(form) })} />
    <${Loaded} query=${query}>
      ${(/** @type {Api.Result<"GET /acls/check">} */ { decisions, principal, acls_only }) => html`
        <ul class="findings">${decisions.map((decision) => html`<${Finding} isOpen finding=${findingOf(decision, principal)} />`)}</ul>
        ${acls_only &&
          html`<p class="partial">Only the ACLs count here. You may not see super.users and allow.everyone.if.no.acl.found.</p>`}
      `}
    <//>`;
}

function Check() {
  const [form, bind] = useForm(REQUEST);
  const [asked, setAsked] = useState(/** @type {Request | null} */ (null));
  const submit = (event) => {
    event.preventDefault();
    setAsked(form);
    refresh();
  };
  return html`<${Card} title="Check a permission" note="May this principal do this, and which rule decides?">
    <form class="toolbar" onSubmit=${submit}>
      <${RequestInputs} form=${form} bind=${bind} /><${Button} type="submit" disabled=${!requestFields(form)}>Check<//>
    </form>
    ${asked && html`<${Decisions} form=${asked} />`}
  <//>`;
}

export function Acls() {
  const [principal, name] = [useFilter(), useFilter("resource")];
  /** @type {Api.Arguments<"GET /acls">} */
  const fields = { principal, every_user: true, resource_name: name };
  const filters = html`<${FilterBox} label="Rules for a principal" /><${FilterBox} name="resource" label="Rules for a topic or group" />`;
  const command = mq("acl list", [], {
    "--principal": principal && [principal, "User:*"],
    ...Object.fromEntries(["--topic", "--group", "--transactional-id"].map((option) => [option, name])),
  });
  const add = html`<${DialogButton} kind="primary" icon=${Plus} dialog=${html`<${AddAcl} />`}>Add ACL<//>`;
  const empty = html`<${Empty} icon=${ShieldCheck} title=${name ? "No ACL matches the filter" : principal ? "No ACL names this principal" : "No ACLs"} />`;
  return html`<${Page} title="ACLs" actions=${add} command=${command}>
    <${Check} />
    <${Card} title="Rules" note="A Deny wins over an Allow." actions=${filters}>
      <${List} route="GET /acls" fields=${fields} columns=${COLUMNS} empty=${empty} />
    <//>
    <${RecentChanges} fields=${{ kind: ["acl-changed"] }} />
  <//>`;
}
