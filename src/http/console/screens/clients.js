// The connected clients, and why one is denied or throttled.
import { Plug } from "lucide";
import { mq } from "../lib/command.js";
import { html } from "../lib/html.js";
import { go, link } from "../lib/router.js";
import { Broker, Button, Name, Time } from "../ui/basics.js";
import { Findings } from "../ui/findings.js";
import { Input, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, figure, FilterBox, List, minor, sortable, useFilter } from "../ui/table.js";
import { ClientMetrics, Subscriptions } from "./telemetry.js";

/** @param {Api.Client} client */
const principalOf = ({ principal, hosts }) =>
  html`<a href=${link(["clients", principal])}>${principal}</a><div class="muted instead-of-minor">${hosts.join(", ")}</div>`;

/** @type {import("../ui/table.js").Column<Api.Client>[]} */
const COLUMNS = [
  sortable(column("Client id", ({ client_id }) => (client_id ? html`<${Name} to=${["clients", client_id]} />` : null), "wide"), "client_id"),
  sortable(column("Principal", principalOf, "wide"), "principal"),
  minor(column("Software", ({ software }) => software.join(", ") || null, "wide")),
  minor(column("Addresses", ({ hosts }) => hosts.map((host) => html`<div>${host}</div>`))),
  minor(column("Brokers", ({ brokers }) => brokers.map((id) => html`<${Broker} id=${id} />`))),
  sortable(figure("Connections", "connections")),
  minor(sortable(column("Connected since", ({ connected_ms }) => html`<${Time} ms=${connected_ms} />`), "connected_ms")),
];
const NONE = html`<${Empty} icon=${Plug} title="No client is connected" />`;

/** A client that was refused is no longer connected, so the list lacks it. */
function Ask() {
  const [{ client }, bind] = useForm({ client: "" });
  const submit = (event) => {
    event.preventDefault();
    go(link(["clients", client]));
  };
  return html`<${Card} title="Explain a client" note="Why was it denied or throttled? It need not be connected.">
    <form class="toolbar" onSubmit=${submit}>
      <${Input} wide label="Client id, user or IP address" ...${bind("client")} /><${Button} type="submit" disabled=${!client}>Explain<//>
    </form>
  <//>`;
}

export const Clients = () =>
  html`<${Page} title="Clients">
    <${Card} title="Connected" actions=${html`<${FilterBox} label="Filter client ids" />`}>
      <${List} route="GET /clients" fields=${{ contains: useFilter() }} columns=${COLUMNS} empty=${NONE} />
    <//>
    <${Ask} />
    <${Subscriptions} />
  <//>`;

/** @param {{path: string[]}} props */
export const Client = ({ path: [client] }) =>
  html`<${Page} title=${client} parents=${[["Clients", ["clients"]]]}>
    <${Findings} route="GET /explain/client/{client}" fields=${{ client }} command=${mq("explain client", [client])} />
    <${Card} title="Connections">
      <${List} route="GET /clients" fields=${client.startsWith("User:") ? { principal: client } : { contains: client }} columns=${COLUMNS}
        empty=${NONE} />
    <//>
    <${ClientMetrics} client=${client} />
  <//>`;
