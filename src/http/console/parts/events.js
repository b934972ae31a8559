// What has happened in the cluster.
import { html } from "../lib/html.js";
import { Status, Time } from "../ui/basics.js";
import { EventSummary } from "../ui/changes.js";
import { column, List, minor } from "../ui/table.js";

/** The tone of each kind of event. */
export const EVENT_KINDS = {
  "broker-started": "plain",
  "broker-ready": "good",
  "broker-stopping": "warn",
  "broker-fenced": "bad",
  "broker-removed": "plain",
  "controller-elected": "info",
  "voters-changed": "info",
  "leader-moved": "info",
  "leader-lost": "bad",
  "unclean-election": "bad",
  "isr-shrunk": "warn",
  "isr-expanded": "good",
  "reassignment-began": "plain",
  "reassignment-ended": "plain",
  "topic-created": "plain",
  "topic-deleted": "plain",
  "partitions-added": "plain",
  "config-changed": "plain",
  "acl-changed": "plain",
  "quota-changed": "plain",
  "user-changed": "plain",
  "feature-changed": "plain",
  "quorum-changed": "plain",
  "offsets-changed": "warn",
  "group-deleted": "warn",
  "member-removed": "plain",
  "records-deleted": "warn",
  "topic-restored": "good",
  "records-restored": "good",
  "kept-erased": "warn",
  "kept-evicted": "warn",
  "kept-offsets-lost": "warn",
  "transaction-ended": "plain",
  "replica-moved": "plain",
  "disk-changed": "plain",
  "tier-changed": "plain",
  "link-changed": "plain",
  "silence-changed": "plain",
  "offsets-expired": "warn",
  "transaction-expired": "warn",
  "group-rebalanced": "plain",
  "group-member-left": "plain",
};

/** @param {{kind: string}} props */
export const EventKind = ({ kind }) => html`<${Status} tone=${EVENT_KINDS[kind] ?? "plain"}>${kind}<//>`;

/** @type {import("../ui/table.js").Column<Api.Event>[]} */
const COLUMNS = [
  column("Time", ({ time_ms }) => html`<${Time} ms=${time_ms} />`),
  minor(column("Event", ({ kind }) => html`<${EventKind} kind=${kind} />`)),
  column("Summary", (event) => html`<${EventSummary} key=${event.time_ms} event=${event} />`, "wide"),
];

/** @param {{fields?: Api.Arguments<"GET /events">, limit?: number}} props */
export const EventList = ({ fields, limit }) =>
  html`<${List} route="GET /events" fields=${fields} limit=${limit} columns=${COLUMNS} empty="No events" />`;
