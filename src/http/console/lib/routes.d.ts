// Generated from /openapi.json by ./dev test --update.
declare namespace Api {
  interface Acl {
    host: string;
    operation: "All" | "Read" | "Write" | "Create" | "Delete" | "Alter" | "Describe" | "ClusterAction" | "DescribeConfigs" | "AlterConfigs" | "IdempotentWrite" | "CreateTokens" | "DescribeTokens" | "TwoPhaseCommit";
    pattern_type: "Literal" | "Prefixed";
    permission: "Allow" | "Deny";
    principal: string;
    resource_name: string;
    resource_type: "Topic" | "Group" | "Cluster" | "TransactionalId" | "DelegationToken" | "User";
  }
  interface AssignedTopic {
    partitions: List<number>;
    topic: string;
  }
  interface BalanceMove {
    bytes: number;
    from: number;
    goal: string;
    partition: number;
    running: boolean;
    to: number;
    topic: string;
  }
  interface BalanceNote {
    blocked: boolean;
    goal: string | null;
    text: string;
  }
  interface Broker {
    answered: boolean;
    disk: Disk | null;
    drained: boolean | null;
    id: number;
    leads: number;
    listeners: List<Listener> | null;
    preferred_leads: number;
    rack: string | null;
    replicas: number;
    replicas_adding: number;
    replicas_out_of_sync: number;
    replicas_removing: number;
    state: "online" | "stopping" | "down";
    version: string | null;
    voter: boolean | null;
    why_fenced: string | null;
  }
  interface ChangedValue {
    from: string | null;
    from_detail?: string;
    name: string;
    to: string | null;
  }
  interface Client {
    brokers: List<number>;
    client_id: string;
    connected_ms: number;
    connections: number;
    hosts: List<string>;
    listeners: List<string>;
    principal: string;
    software: List<string>;
  }
  interface ClientInstance {
    broker: number;
    client_id: string;
    host: string;
    instance: string;
    metrics: List<PushedMetric>;
    omitted_metrics: number;
    principal: string;
    pushed_ms: number;
    software: string;
    state: "pushing" | "silent" | "closed";
  }
  interface CommittedOffset {
    leader_epoch?: number | null;
    metadata?: string;
    offset: number;
    partition: number;
    topic: string;
  }
  interface Condition {
    items: List<string>;
    level: "problem" | "warning";
    name: string;
    summary: string;
    total: number;
  }
  interface Credential {
    iterations: number;
    mechanism: "SCRAM-SHA-256" | "SCRAM-SHA-512";
  }
  interface CutoverPartition {
    aborted: List<{ first: number; producer: number; }>;
    contact_age_ms: number | null;
    difference: string | null;
    end: number | null;
    lost: number | null;
    partition: number;
    source_end: number | null;
    state: string;
    topic: string;
  }
  interface Decision {
    acl: Acl | null;
    allowed: boolean;
    commands: List<string>;
    operation: "All" | "Read" | "Write" | "Create" | "Delete" | "Alter" | "Describe" | "ClusterAction" | "DescribeConfigs" | "AlterConfigs" | "IdempotentWrite" | "CreateTokens" | "DescribeTokens" | "TwoPhaseCommit";
    reason: string;
    resource: string;
  }
  interface DecodeNote {
    decoder: string;
    error: string | null;
    schema_id: number | null;
  }
  interface Deleted {
    bytes: number;
    deleted_ms: number;
    expires_ms: number;
    id: string;
    kind: "topic" | "records";
    partitions: number;
    since_ms: number;
    tiered_bytes: number;
    topic: string;
  }
  interface Deletion {
    at_ms: number | null;
    bytes: number;
    bytes_until: number | null;
    end_offset: number;
    held_by: "policy" | "upload" | "replication" | null;
    limit_bytes: number | null;
    limit_ms: number | null;
    rule: "time" | "size" | "policy" | "compaction" | "none";
    start_offset: number;
    state: "due" | "held" | "scheduled" | "never";
    summary: string;
  }
  interface Departure {
    cause: "left" | "session-timeout" | "missed-join" | "missed-sync" | "missed-revocation" | "invalid";
    client_id: string;
    committed_ms: number | null;
    host: string;
    instance: string | null;
    joined_ms: number | null;
    member: string;
    reason: string | null;
    rebalance_timeout_ms: number;
    session_timeout_ms: number;
    time_ms: number;
  }
  interface Disk {
    directory: string;
    free: number;
    offline_replicas: number;
    size: number;
    total: number;
  }
  interface DiskForecast {
    broker: number;
    days_left: number | null;
    floor_bytes: number;
    free_bytes: number;
    growth_bytes_per_second: number;
    growth_left_bytes: number | null;
    path?: string;
    topics: List<TopicGrowth>;
    total_bytes: number;
  }
  interface DiskMove {
    partition: number;
    path: string;
    refusal: string | null;
    size: number | null;
    to: string;
    topic: string;
  }
  interface DiskMoveProgress {
    copied: number;
    reason: string | null;
    state: "waiting" | "copying" | "failed";
    to: string;
  }
  interface DiskReplica {
    move: DiskMoveProgress | null;
    partition: number;
    path: string;
    size: number | null;
    topic: string;
  }
  interface DoctorFinding {
    check: string;
    items: List<string>;
    level: "problem" | "warning";
    todo: string;
    total: number;
    what: string;
  }
  interface ElectedPartition {
    loss?: string;
    partition: number;
    topic: string;
  }
  interface Erased {
    deleted_ms: number;
    expires_ms: number;
    id: string;
    kind: "topic" | "records";
    partitions: number;
    since_ms: number;
    topic: string;
  }
  interface Event {
    address: string | null;
    changes: List<EventChange>;
    details: { [key: string]: any };
    entry: number | null;
    kind: "controller-elected" | "voters-changed" | "broker-started" | "broker-ready" | "broker-stopping" | "broker-fenced" | "broker-removed" | "topic-created" | "topic-deleted" | "partitions-added" | "config-changed" | "reassignment-began" | "reassignment-ended" | "leader-moved" | "leader-lost" | "unclean-election" | "isr-shrunk" | "isr-expanded" | "group-rebalanced" | "group-member-left" | "acl-changed" | "quota-changed" | "user-changed" | "feature-changed" | "quorum-changed" | "offsets-changed" | "group-deleted" | "member-removed" | "records-deleted" | "transaction-ended" | "replica-moved" | "disk-changed" | "tier-changed" | "link-changed" | "silence-changed" | "offsets-expired" | "transaction-expired" | "topic-restored" | "records-restored" | "kept-erased" | "kept-evicted" | "kept-offsets-lost";
    principal: string | null;
    subject: string | null;
    summary: string;
    time_ms: number;
    topics: List<EventTopic>;
    undo: string | null;
    undo_note: string | null;
  }
  interface EventChange {
    subject: string;
    summary: string;
    values: List<ChangedValue>;
  }
  interface EventTopic {
    partitions: List<number>;
    topic: string;
  }
  interface Feature {
    feature: string;
    level: number;
    supported: List<{ broker: number; max: number; min: number; }>;
  }
  interface Finding {
    advice_command?: string;
    cause: string;
    change?: string;
    culprit?: Subject;
    evidence: List<string>;
    harm_in_ms?: number;
    involves?: List<Subject>;
    like?: string;
    next: string;
    severity: "problem" | "warning" | "info";
    similar?: number;
    subject: Subject;
    summary: string;
    symptom_of?: string;
    undo?: string;
    weight: number;
  }
  interface GroupMember {
    assigned: List<AssignedTopic>;
    awaited: "join" | "sync" | "revocation" | "heartbeat" | "restart" | null;
    client_id: string;
    heartbeat_ms: number;
    host: string;
    id: string;
    instance: string | null;
    joined_ms: number | null;
    rebalance_timeout_ms: number;
    session_timeout_ms: number;
    subscribed: List<string>;
  }
  interface GroupPartition {
    committed: number | null;
    committed_ms: number | null;
    end: number | null;
    lag: number | null;
    lag_seconds: number | null;
    member: string | null;
    partition: number;
    problem: string | null;
    start: number | null;
    topic: string;
  }
  interface HangingTransaction {
    coordinator_epoch: number | null;
    epoch: number;
    id: string | null;
    last_ms: number | null;
    last_sequence: number | null;
    open_from: number | null;
    partition: number;
    producer: number;
    topic: string;
  }
  interface HeatRow {
    bytes_in_per_second: List<number>;
    bytes_out_per_second: List<number>;
    partition: number;
    records_in_per_second: List<number>;
    topic: string;
  }
  interface KeyUse {
    bytes: number;
    key: any;
    key_bytes: number;
    partition: number;
    records: number;
    share: number;
  }
  interface LagPoint {
    lag: number | null;
    lag_seconds: number | null;
    time_ms: number;
  }
  interface Link {
    access_differences?: List<string> | null;
    acls: boolean;
    bytes_per_second: number;
    excluded_topics: List<string>;
    groups: List<string>;
    lag_ms: number | null;
    lag_records: number | null;
    missing_rights: List<string> | null;
    missing_users: List<string> | null;
    name: string;
    not_copied: List<NotCopied> | null;
    problems: List<LinkProblem>;
    rate: number;
    since_contact_ms: number | null;
    source_cluster: string;
    states: { [key: string]: number };
    time_left_ms: number | null;
    topics: List<string>;
  }
  interface LinkProblem {
    next: string | null;
    problem: string | null;
  }
  interface LinkedGroup {
    group: string;
    source_state: string | null;
    state: "following" | "waiting" | "moved";
    waits_for: string | null;
  }
  interface LinkedPartition {
    bytes_per_second: number;
    end: number | null;
    lag_ms: number | null;
    lag_records: number | null;
    leader: number | null;
    partition: number;
    problem: string | null;
    promoted_end: number | null;
    since_contact_ms: number | null;
    source_end: number | null;
    state: "following" | "stopped" | "promoted" | "returning" | "returned";
    time_left_ms: number | null;
    topic: string;
    verified_end: number | null;
  }
  interface LinkedTopic {
    bytes_per_second: number;
    fenced: boolean;
    forced: boolean;
    lag_ms: number | null;
    lag_records: number | null;
    next: string | null;
    partitions: number;
    problem: string | null;
    promoted_at_ms: number | null;
    reason: string | null;
    since_contact_ms: number | null;
    state: "following" | "stopped" | "promoted" | "returning" | "returned";
    time_left_ms: number | null;
    topic: string;
  }
  interface ListedGroup {
    coordinator: number;
    group: string;
    lag: number | null;
    lag_complete?: boolean;
    lag_seconds: number | null;
    member_count: number | null;
    protocol_type: string;
    state: string;
    topics: List<string>;
    type: "classic" | "consumer" | "streams" | "share";
    unknown_partitions: number;
  }
  interface Listener {
    host: string | null;
    name: string;
    port: number;
    protocol: string;
  }
  interface LogDirectory {
    broker: number;
    cordoned: boolean;
    free: number | null;
    full: boolean;
    id: string;
    kept?: number | null;
    leaving: number;
    metadata: boolean;
    path: string;
    reason: string | null;
    replicas: number;
    size: number | null;
    state: "online" | "failed" | "hung" | "missing" | "forgotten";
    total: number | null;
  }
  interface MoveSummary {
    brokers: List<PlannedLoad>;
    changed: number;
    copied: number;
    removed: number;
    reordered: number;
    shrunk: number;
    warnings?: List<string>;
  }
  interface NewRecord {
    headers?: List<any>;
    key?: any;
    leaderEpoch?: number;
    offset?: number;
    partition?: number | null;
    timestamp?: number | null;
    topic?: string;
    ts?: number | null;
    tstype?: string;
    value: any;
  }
  interface NotCopied {
    kind: string;
    name: string;
    reason: string;
  }
  interface OffsetMove {
    from: number | null;
    partition: number;
    to: number | null;
    topic: string;
  }
  interface Partition {
    adding: List<number>;
    bytes: number | null;
    eligible: List<number>;
    end: number | null;
    epoch: number;
    in_sync: List<number>;
    last_stable: number | null;
    leader: number | null;
    partition: number;
    records: number | null;
    removing: List<number>;
    replicas: List<number>;
    start: number | null;
  }
  interface PartitionChoice {
    partition?: number;
    topic: string;
  }
  interface PartitionError {
    error: string;
    message: string;
    partition: number;
  }
  interface PartitionProducer {
    coordinator_epoch: number | null;
    epoch: number;
    last_ms: number | null;
    last_sequence: number | null;
    open_from: number | null;
    partition: number;
    producer: number;
    topic: string;
  }
  interface PlannedLoad {
    broker: number;
    leaders_after: number;
    leaders_before: number;
    replicas_after: number;
    replicas_before: number;
  }
  interface PlannedPartition {
    partition: number;
    replicas: List<number>;
    topic: string;
  }
  interface Plugin {
    broker: number;
    calls: number;
    description: string;
    failures: number;
    file_state?: "unchanged" | "changed" | "deleted" | "unknown";
    hung_calls: number;
    last_error: string | null;
    name: string;
    path: string;
    provides: List<string>;
    state: "ok" | "failing" | "hung";
    version: string;
  }
  interface Problem {
    code: number;
    detail: string;
    error: string;
    field?: string;
    hint: string;
    reason?: string;
    see?: string;
    status: number;
    title: string;
    type: string;
  }
  interface ProducedRecord {
    offset: number | null;
    partition: number;
    timestamp: number;
  }
  interface PushedMetric {
    attributes: string;
    kind: "gauge" | "counter";
    name: string;
    value: number;
  }
  interface QuorumMember {
    directory: string;
    lag: number | null;
    last_contact_ms: number | null;
    node: number;
    role: "leader" | "voter" | "observer";
  }
  interface Quota {
    entity: QuotaEntity;
    quota: "producer_byte_rate" | "consumer_byte_rate" | "request_percentage" | "controller_mutation_rate" | "connection_creation_rate";
    value: number;
  }
  interface QuotaEntity {
    client_id?: string | null;
    ip?: string | null;
    user?: string | null;
  }
  interface Reassignment {
    adding: List<number>;
    bytes: number | null;
    copied_bytes: number | null;
    goal: string | null;
    in_sync: List<number>;
    partition: number;
    removing: List<number>;
    replicas: List<number>;
    topic: string;
  }
  interface Rebalance {
    began_ms: number;
    ended_ms: number | null;
    generation: number;
    members: number | null;
    reason: string;
  }
  interface Record {
    cut?: RecordCut;
    decoded?: RecordDecoded;
    headers?: List<any>;
    key: any;
    leaderEpoch?: number;
    matches?: List<RecordMatch>;
    not_numbers?: List<string>;
    offset: number;
    partition: number;
    topic: string;
    ts: number;
    tstype: "create" | "append";
    value: any;
  }
  interface RecordCut {
    header_bytes: number | null;
    header_count: number | null;
    key_bytes: number | null;
    value_bytes: number | null;
  }
  interface RecordDecoded {
    key?: DecodeNote;
    value?: DecodeNote;
  }
  interface RecordMatch {
    after: string;
    before: string;
    text: string;
  }
  interface Resource {
    broker: number;
    growth_per_second: number | null;
    holders: List<ResourceHolder>;
    left_ms: number | null;
    limit: number | null;
    path?: string;
    resource: string;
    severity: "problem" | "warning" | "info";
    unit: "bytes" | "count";
    used: number;
  }
  interface ResourceHolder {
    amount: number;
    holder: string;
  }
  interface RestoredPartition {
    aborted_producers: List<number>;
    end: number | null;
    missing: string | null;
    new_start: number | null;
    old_start: number | null;
    partition: number;
  }
  interface SamplePoint {
    bytes_in_per_second: number;
    bytes_out_per_second: number;
    fetch_p50_ms: number | null;
    fetch_p99_ms: number | null;
    fetches_per_second: number;
    free_bytes: number;
    produce_p50_ms: number | null;
    produce_p99_ms: number | null;
    produces_per_second: number;
    records_in_per_second: number;
    time_ms: number;
  }
  interface Segment {
    active: boolean;
    bytes: number;
    compacted: boolean;
    damaged: boolean;
    deleted_next: "records" | "local_copy" | null;
    end_offset: number;
    expires_ms: number | null;
    file: string | null;
    first_append_ms: number | null;
    max_timestamp_ms: number | null;
    place: "local" | "remote" | "both";
    start_offset: number;
  }
  interface Setting {
    allowed: string | null;
    default: string | null;
    documentation: string;
    key: string;
    layers: List<SettingLayer>;
    overridden: boolean;
    read_only: boolean;
    secret: boolean;
    source: "dynamic topic" | "dynamic group" | "dynamic broker" | "dynamic default broker" | "static broker" | "default";
    type: "boolean" | "integer" | "number" | "string" | "list";
    value: string | null;
  }
  interface SettingLayer {
    key: string;
    source: "dynamic topic" | "dynamic group" | "dynamic broker" | "dynamic default broker" | "static broker" | "default";
    value: string | null;
    where: string | null;
  }
  interface ShareLock {
    client_id: string;
    dead_letter_problem?: string;
    delivery_count: number;
    due_ms: number | null;
    first_offset: number;
    held_ms: number;
    host: string;
    last_offset: number;
    member: string;
    open_ms: number;
    partition: number;
    state: "acquired" | "available" | "archiving";
    topic: string;
  }
  interface Silence {
    cause: string;
    principal: string;
    set_ms: number;
    subject: Subject;
    until_ms: number;
  }
  interface StoppedPartition {
    end: number | null;
    first: number | null;
    partition: number;
    topic: string;
  }
  interface Subject {
    kind: "cluster" | "broker" | "topic" | "group" | "client";
    name: string;
  }
  interface Subscription {
    settings: { [key: string]: string };
    subscription: string;
  }
  interface TierObject {
    bytes: number;
    end: number | null;
    key: string;
    max_time_ms: number | null;
    start: number | null;
  }
  interface TieredPartition {
    end: number | null;
    lag_bytes: number | null;
    leader: number | null;
    local_bytes: number | null;
    local_start: number | null;
    partition: number;
    problem: string | null;
    start: number;
    state: string;
    tiered_bytes: number;
    tiered_end: number;
    topic: string;
  }
  interface TimelineChange {
    broker: number | null;
    kind: "leader-moved" | "leader-lost" | "unclean-election" | "isr-shrunk" | "isr-expanded";
    partition_count: number;
    previous_leader: number | null;
    reason: string | null;
    summary: string;
    time_ms: number;
    topics: List<EventTopic>;
  }
  interface Topic {
    bytes: number | null;
    cleanup_policy: string | null;
    id: string;
    internal: boolean;
    lag?: number | null;
    lag_group?: string | null;
    min_insync_replicas: number | null;
    name: string;
    offline_partitions: number;
    partitions: number;
    records: number | null;
    replication_factor: number;
    retention_ms: number | null;
    retention_policy?: string;
    tiered: boolean | null;
    tiered_bytes: number | null;
    under_min_isr_partitions: number;
    under_replicated_partitions: number;
  }
  interface TopicGrowth {
    bytes_per_second: number;
    topic: string;
  }
  interface Transaction {
    coordinator: number;
    epoch: number;
    id: string;
    partitions: List<TransactionPartition>;
    producer: number;
    started_ms: number | null;
    state: string;
    timeout_ms: number;
  }
  interface TransactionPartition {
    partition: number;
    topic: string;
  }
  interface UnelectedPartition {
    error: string;
    message: string;
    partition: number;
    topic: string;
  }
  interface UnhealthyPartition {
    detail: string;
    name: string;
  }
  interface User {
    credentials: List<Credential>;
    user: string;
  }
  interface Routes {
    "DELETE /acls": {
      arguments: { permission?: "Allow" | "Deny"; principal?: string; host?: string; operation?: "All" | "Read" | "Write" | "Create" | "Delete" | "Alter" | "Describe" | "ClusterAction" | "DescribeConfigs" | "AlterConfigs" | "IdempotentWrite" | "CreateTokens" | "DescribeTokens" | "TwoPhaseCommit"; resource_type?: "Topic" | "Group" | "Cluster" | "TransactionalId" | "DelegationToken" | "User"; resource_name?: string; pattern_type?: "Literal" | "Prefixed" | "Match" | "Any"; dry_run?: boolean; };
      result: { acls: List<Acl>; dry_run: boolean; locks_out: boolean; warnings?: List<string>; };
    }
    "GET /acls": {
      arguments: { permission?: "Allow" | "Deny"; principal?: string; every_user?: boolean; host?: string; operation?: "All" | "Read" | "Write" | "Create" | "Delete" | "Alter" | "Describe" | "ClusterAction" | "DescribeConfigs" | "AlterConfigs" | "IdempotentWrite" | "CreateTokens" | "DescribeTokens" | "TwoPhaseCommit"; resource_type?: "Topic" | "Group" | "Cluster" | "TransactionalId" | "DelegationToken" | "User"; resource_name?: string; pattern_type?: "Literal" | "Prefixed" | "Match" | "Any"; limit?: number; after?: string; };
      result: { items: List<Acl>; next: string | null; total: number; };
    }
    "PATCH /acls": {
      arguments: { dry_run?: boolean; add?: List<Acl>; remove?: List<Acl>; };
      result: { added: List<Acl>; dry_run: boolean; locks_out: boolean; removed: List<Acl>; warnings?: List<string>; };
    }
    "POST /acls": {
      arguments: { dry_run?: boolean; cluster?: boolean; consumer?: boolean; groups?: List<string>; host?: string; operations?: List<"All" | "Read" | "Write" | "Create" | "Delete" | "Alter" | "Describe" | "ClusterAction" | "DescribeConfigs" | "AlterConfigs" | "IdempotentWrite" | "CreateTokens" | "DescribeTokens" | "TwoPhaseCommit">; permission?: "Allow" | "Deny"; prefix?: boolean; principal: string; producer?: boolean; topics?: List<string>; transactional_ids?: List<string>; };
      result: { acls: List<Acl>; dry_run: boolean; locks_out: boolean; warnings?: List<string>; };
    }
    "GET /acls/check": {
      arguments: { principal: string; host?: string; topics?: List<string>; groups?: List<string>; transactional_ids?: List<string>; cluster?: boolean; operations?: List<"All" | "Read" | "Write" | "Create" | "Delete" | "Alter" | "Describe" | "ClusterAction" | "DescribeConfigs" | "AlterConfigs" | "IdempotentWrite" | "CreateTokens" | "DescribeTokens" | "TwoPhaseCommit">; producer?: boolean; consumer?: boolean; };
      result: { acls_only: boolean; allowed: boolean; decisions: List<Decision>; principal: string; warnings?: List<string>; };
    }
    "GET /brokers": {
      arguments: { sort?: "id" | "leads" | "replicas" | "replicas_out_of_sync"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<Broker>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "DELETE /brokers/{broker}": {
      arguments: { broker: number; dry_run?: boolean; };
      result: { dry_run: boolean; };
    }
    "GET /brokers/{broker}": {
      arguments: { broker: number; };
      result: { answered: boolean; disk: Disk | null; drained: boolean | null; id: number; leads: number; listeners: List<Listener> | null; preferred_leads: number; rack: string | null; replicas: number; replicas_adding: number; replicas_out_of_sync: number; replicas_removing: number; state: "online" | "stopping" | "down"; version: string | null; voter: boolean | null; why_fenced: string | null; };
    }
    "POST /brokers/{broker}/decommission": {
      arguments: { broker: number; dry_run?: boolean; };
      result: { dry_run: boolean; replicas: number; state: "moving" | "empty" | "removed"; summary: MoveSummary | null; voter: boolean; warnings?: List<string>; };
    }
    "POST /brokers/{broker}/disks/balance": {
      arguments: { broker: number; dry_run?: boolean; previewed?: List<{ partition: number; path: string; to: string; topic: string; }>; rate?: number; };
      result: { dry_run: boolean; moves: List<DiskMove>; warnings?: List<string>; };
    }
    "POST /brokers/{broker}/disks/cancel": {
      arguments: { broker: number; dry_run?: boolean; };
      result: { dry_run: boolean; moves: List<DiskMove>; warnings?: List<string>; };
    }
    "POST /brokers/{broker}/disks/drain": {
      arguments: { broker: number; dry_run?: boolean; path: string; previewed?: List<{ partition: number; path: string; to: string; topic: string; }>; rate?: number; };
      result: { dry_run: boolean; moves: List<DiskMove>; warnings?: List<string>; };
    }
    "POST /brokers/{broker}/disks/forget": {
      arguments: { broker: number; dry_run?: boolean; lose?: List<string>; path: string; };
      result: { dry_run: boolean; last_copies: List<string>; };
    }
    "GET /brokers/{broker}/disks/replicas": {
      arguments: { broker: number; moving?: boolean; limit?: number; after?: string; };
      result: { items: List<DiskReplica>; next: string | null; total: number; };
    }
    "POST /brokers/{broker}/disks/resume": {
      arguments: { broker: number; dry_run?: boolean; path: string; };
      result: { dry_run: boolean; };
    }
    "POST /brokers/{broker}/drain": {
      arguments: { broker: number; dry_run?: boolean; };
      result: { dry_run: boolean; leads: number; };
    }
    "POST /brokers/{broker}/resume": {
      arguments: { broker: number; dry_run?: boolean; };
      result: { dry_run: boolean; leads: number; };
    }
    "GET /brokers/{broker}/settings": {
      arguments: { broker: number; contains?: string; changed?: boolean; limit?: number; after?: string; };
      result: { items: List<Setting>; next: string | null; total: number; };
    }
    "PATCH /brokers/{broker}/settings": {
      arguments: { broker: number; dry_run?: boolean; seen?: string; settings: { [key: string]: string | null }; };
      result: { before?: { [key: string]: string | null }; dry_run: boolean; seen?: string; set: List<string>; unset: List<string>; warnings?: List<string>; };
    }
    "GET /clients": {
      arguments: { contains?: string; principal?: string; sort?: "client_id" | "principal" | "connections" | "connected_ms"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<Client>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /cluster": {
      arguments: {  };
      result: { broker: number; brokers: number; brokers_down: number; controller: number | null; features: { [key: string]: number }; id: string; internal_topics: number; partitions: number; topics: number; version: string; };
    }
    "GET /cluster/disk-forecast": {
      arguments: {  };
      result: { items: List<DiskForecast>; unavailable_brokers: List<number>; };
    }
    "GET /cluster/features": {
      arguments: {  };
      result: { features: List<Feature>; unavailable_brokers: List<number>; };
    }
    "PATCH /cluster/features": {
      arguments: { dry_run?: boolean; downgrade?: "no" | "safe" | "unsafe"; levels: { [key: string]: number }; };
      result: { dry_run: boolean; levels: { [key: string]: number }; };
    }
    "GET /cluster/heat-map": {
      arguments: { topic?: string; window_ms?: number; limit?: number; };
      result: { complete_since_ms: number; items: List<HeatRow>; step_ms: number; times_ms: List<number>; unavailable_brokers: List<number>; };
    }
    "GET /cluster/names": {
      arguments: { contains: string; };
      result: { groups: List<string>; topics: List<string>; unavailable_brokers: List<number>; };
    }
    "GET /cluster/quorum": {
      arguments: {  };
      result: { committed: number; leader: number; members: List<QuorumMember>; term: number; };
    }
    "POST /cluster/quorum/voters": {
      arguments: { dry_run?: boolean; node: number; };
      result: { dry_run: boolean; node: number; voters: number; };
    }
    "DELETE /cluster/quorum/voters/{node}": {
      arguments: { node: number; dry_run?: boolean; };
      result: { dry_run: boolean; node: number; voters: number; };
    }
    "GET /cluster/resources": {
      arguments: {  };
      result: { items: List<Resource>; unavailable_brokers: List<number>; };
    }
    "GET /cluster/samples": {
      arguments: { broker?: number; window_ms?: number; };
      result: { points: List<SamplePoint>; step_ms: number; unavailable_brokers: List<number>; };
    }
    "GET /cluster/settings": {
      arguments: { contains?: string; limit?: number; after?: string; };
      result: { items: List<Setting>; next: string | null; total: number; };
    }
    "PATCH /cluster/settings": {
      arguments: { dry_run?: boolean; seen?: string; settings: { [key: string]: string | null }; };
      result: { before?: { [key: string]: string | null }; dry_run: boolean; seen?: string; set: List<string>; unset: List<string>; warnings?: List<string>; };
    }
    "GET /cluster/timeline": {
      arguments: { subject?: string; topic?: string; partition?: number; since_ms?: number; until_ms?: number; limit?: number; after?: string; };
      result: { items: List<TimelineChange>; next: string | null; unavailable_brokers: List<number>; };
    }
    "POST /cutover/follow": {
      arguments: { dry_run?: boolean; cluster: string; finish?: boolean; topics: List<{ id: string; topic: string; truncations: List<number>; verified_ends: List<number>; }>; };
      result: { cursor: number; done: boolean; dry_run: boolean; groups: List<string>; link: string | null; partitions: List<CutoverPartition>; progress: number; step: string | null; waiting: string | null; warnings: List<string>; };
    }
    "POST /cutover/promote": {
      arguments: { dry_run?: boolean; all?: boolean; allow_everyone?: boolean; cursor?: number; force?: boolean; give_up?: boolean; link?: string; topics?: List<string>; unfenced?: boolean; };
      result: { cursor: number; done: boolean; dry_run: boolean; groups: List<string>; link: string | null; partitions: List<CutoverPartition>; progress: number; step: string | null; waiting: string | null; warnings: List<string>; };
    }
    "POST /cutover/return": {
      arguments: { dry_run?: boolean; all?: boolean; as_producer?: boolean; cancel?: boolean; cursor?: number; force?: boolean; give_up?: boolean; link?: string; topics?: List<string>; };
      result: { cursor: number; done: boolean; dry_run: boolean; groups: List<string>; link: string | null; partitions: List<CutoverPartition>; progress: number; step: string | null; waiting: string | null; warnings: List<string>; };
    }
    "POST /cutover/verify": {
      arguments: { dry_run?: boolean; all?: boolean; cursor?: number; full?: boolean; link?: string; topics?: List<string>; };
      result: { cursor: number; done: boolean; dry_run: boolean; groups: List<string>; link: string | null; partitions: List<CutoverPartition>; progress: number; step: string | null; waiting: string | null; warnings: List<string>; };
    }
    "GET /deleted": {
      arguments: { contains?: string; limit?: number; after?: string; };
      result: { items: List<Deleted>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "DELETE /deleted/{topic}": {
      arguments: { topic: string; id?: string; seen?: string; dry_run?: boolean; };
      result: { dry_run: boolean; items: List<Erased>; seen?: string; warnings?: List<string>; };
    }
    "POST /deleted/{topic}/restore": {
      arguments: { topic: string; dry_run?: boolean; as?: string; id?: string; if_deleted?: boolean; keep_all?: boolean; partial?: boolean; replace?: boolean; seen?: string; since_ms?: number; whole_topic?: boolean; };
      result: { complete: boolean; dry_run: boolean; groups_without_offsets?: List<string>; id: string; kind: "topic" | "records"; partitions: List<RestoredPartition>; readers?: List<string> | null; replaced_id?: string; seen?: string; topic: string; warnings?: List<string>; };
    }
    "GET /disks": {
      arguments: { broker?: number; };
      result: { items: List<LogDirectory>; unavailable_brokers: List<number>; };
    }
    "GET /doctor": {
      arguments: {  };
      result: { findings: List<DoctorFinding>; unavailable_brokers: List<number>; };
    }
    "GET /events": {
      arguments: { kind?: List<"controller-elected" | "voters-changed" | "broker-started" | "broker-ready" | "broker-stopping" | "broker-fenced" | "broker-removed" | "topic-created" | "topic-deleted" | "partitions-added" | "config-changed" | "reassignment-began" | "reassignment-ended" | "leader-moved" | "leader-lost" | "unclean-election" | "isr-shrunk" | "isr-expanded" | "group-rebalanced" | "group-member-left" | "acl-changed" | "quota-changed" | "user-changed" | "feature-changed" | "quorum-changed" | "offsets-changed" | "group-deleted" | "member-removed" | "records-deleted" | "transaction-ended" | "replica-moved" | "disk-changed" | "tier-changed" | "link-changed" | "silence-changed" | "offsets-expired" | "transaction-expired" | "topic-restored" | "records-restored" | "kept-erased" | "kept-evicted" | "kept-offsets-lost">; subject?: string; topic?: string; partition?: number; since_ms?: number; until_ms?: number; limit?: number; after?: string; };
      result: { items: List<Event>; next: string | null; unavailable_brokers: List<number>; };
    }
    "GET /explain": {
      arguments: {  };
      result: { changes: List<Event>; checked: List<string>; findings: List<Finding>; omitted: number; silenced: List<Silence>; subject: string; unavailable_brokers: List<number>; unknown: List<string>; };
    }
    "GET /explain/broker/{broker}": {
      arguments: { broker: number; };
      result: { changes: List<Event>; checked: List<string>; findings: List<Finding>; omitted: number; silenced: List<Silence>; subject: string; unavailable_brokers: List<number>; unknown: List<string>; };
    }
    "GET /explain/client/{client}": {
      arguments: { client: string; };
      result: { changes: List<Event>; checked: List<string>; findings: List<Finding>; omitted: number; silenced: List<Silence>; subject: string; unavailable_brokers: List<number>; unknown: List<string>; };
    }
    "GET /explain/group/{group}": {
      arguments: { group: string; };
      result: { changes: List<Event>; checked: List<string>; findings: List<Finding>; omitted: number; silenced: List<Silence>; subject: string; unavailable_brokers: List<number>; unknown: List<string>; };
    }
    "GET /explain/partition/{topic}/{partition}": {
      arguments: { topic: string; partition: number; key?: string; offset?: number; };
      result: { changes: List<Event>; checked: List<string>; findings: List<Finding>; omitted: number; silenced: List<Silence>; subject: string; unavailable_brokers: List<number>; unknown: List<string>; };
    }
    "GET /explain/silences": {
      arguments: {  };
      result: { items: List<Silence>; };
    }
    "POST /explain/silences": {
      arguments: { dry_run?: boolean; cause: string; for_ms: number; kind?: "cluster" | "broker" | "topic" | "group" | "client"; name?: string; };
      result: { dry_run: boolean; silence: Silence; unavailable_brokers: List<number>; };
    }
    "GET /explain/topic/{topic}": {
      arguments: { topic: string; key?: string; offset?: number; };
      result: { changes: List<Event>; checked: List<string>; findings: List<Finding>; omitted: number; silenced: List<Silence>; subject: string; unavailable_brokers: List<number>; unknown: List<string>; };
    }
    "GET /groups": {
      arguments: { contains?: string; state?: "Empty" | "PreparingRebalance" | "CompletingRebalance" | "Assigning" | "Reconciling" | "NotReady" | "Stable"; topic?: string; sort?: "group" | "state" | "coordinator" | "member_count" | "lag" | "lag_seconds"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<ListedGroup>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "DELETE /groups/{group}": {
      arguments: { group: string; seen?: string; dry_run?: boolean; };
      result: { dry_run: boolean; group: string; offset_count: number; seen?: string; };
    }
    "GET /groups/{group}": {
      arguments: { group: string; };
      result: { catch_up_seconds: number | null; consume_rate: number | null; coordinator: number; generation: number; group: string; lag: number | null; lag_seconds: number | null; member_count: number; members: List<GroupMember>; produce_rate: number | null; protocol: string | null; protocol_type: string; state: string; topics: List<string>; type: "classic" | "consumer" | "streams" | "share"; unavailable_brokers: List<number>; unknown_partitions: number; };
    }
    "GET /groups/{group}/curve": {
      arguments: { group: string; };
      result: { points: List<LagPoint>; };
    }
    "GET /groups/{group}/history": {
      arguments: { group: string; limit?: number; after?: string; };
      result: { departures: List<Departure>; items: List<Rebalance>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /groups/{group}/lag": {
      arguments: { group: string; topic?: string; sort?: "committed" | "end" | "lag" | "lag_seconds" | "member"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<GroupPartition>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /groups/{group}/locks": {
      arguments: { group: string; };
      result: { locks: List<ShareLock>; omitted: number; unavailable_brokers: List<number>; };
    }
    "DELETE /groups/{group}/members/{member}": {
      arguments: { group: string; member: string; dry_run?: boolean; };
      result: { dry_run: boolean; group: string; member: string; };
    }
    "DELETE /groups/{group}/offsets": {
      arguments: { group: string; topic: string; partition?: number; seen?: string; dry_run?: boolean; };
      result: { dry_run: boolean; group: string; offsets: List<OffsetMove>; seen?: string; warnings?: List<string>; };
    }
    "GET /groups/{group}/offsets": {
      arguments: { group: string; limit?: number; after?: string; };
      result: { items: List<CommittedOffset>; next: string | null; total: number; };
    }
    "PATCH /groups/{group}/offsets": {
      arguments: { group: string; dry_run?: boolean; offsets: List<CommittedOffset>; seen?: string; };
      result: { dry_run: boolean; group: string; offsets: List<OffsetMove>; seen?: string; warnings?: List<string>; };
    }
    "POST /groups/{group}/reset": {
      arguments: { group: string; dry_run?: boolean; offset?: number; partitions?: List<number>; previewed?: List<{ partition: number; to: number; topic: string; }>; seen?: string; shift?: number; time_ms?: number; to: "earliest" | "latest" | "offset" | "time" | "shift"; topic?: string; };
      result: { dry_run: boolean; group: string; offsets: List<OffsetMove>; seen?: string; warnings?: List<string>; };
    }
    "POST /groups/{group}/restore": {
      arguments: { group: string; dry_run?: boolean; event_ms: number; seen?: string; };
      result: { dry_run: boolean; group: string; has_members: boolean; kept_offsets: number; offsets: List<OffsetMove>; omitted_topics: number; seen?: string; warnings?: List<string>; };
    }
    "GET /groups/{group}/settings": {
      arguments: { group: string; contains?: string; changed?: boolean; limit?: number; after?: string; };
      result: { items: List<Setting>; next: string | null; total: number; };
    }
    "PATCH /groups/{group}/settings": {
      arguments: { group: string; dry_run?: boolean; seen?: string; settings: { [key: string]: string | null }; };
      result: { before?: { [key: string]: string | null }; dry_run: boolean; seen?: string; set: List<string>; unset: List<string>; warnings?: List<string>; };
    }
    "GET /hanging-transactions": {
      arguments: { topic?: string; older_than_ms?: number; limit?: number; after?: string; };
      result: { items: List<HangingTransaction>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /health": {
      arguments: {  };
      result: { brokers_down: List<number>; conditions: List<Condition>; healthy: boolean; offline: number; offline_partitions: List<UnhealthyPartition>; unavailable_brokers: List<number>; under_min_isr: number; under_min_isr_partitions: List<UnhealthyPartition>; under_replicated: number; under_replicated_partitions: List<UnhealthyPartition>; };
    }
    "GET /kept-copies": {
      arguments: { broker?: List<number>; };
      result: { refusal: string | null; warnings: List<string>; };
    }
    "POST /leaders/elect": {
      arguments: { dry_run?: boolean; all?: boolean; partitions?: List<PartitionChoice>; unclean?: boolean; };
      result: { dry_run: boolean; elected: List<ElectedPartition>; failed: List<UnelectedPartition>; };
    }
    "GET /leaders/hot": {
      arguments: { top?: number; };
      result: { bytes_per_second: number; partitions: List<{ broker: number; in_bytes_per_second: number; out_bytes_per_second: number; partition: number; topic: string; }>; unavailable_brokers: List<number>; };
    }
    "POST /leaders/transfer": {
      arguments: { dry_run?: boolean; partitions: List<PartitionChoice>; to: number; };
      result: { dry_run: boolean; elected: List<ElectedPartition>; failed: List<UnelectedPartition>; };
    }
    "GET /links": {
      arguments: { limit?: number; after?: string; };
      result: { configured: List<string>; items: List<Link>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "POST /links": {
      arguments: { dry_run?: boolean; acls?: boolean; excluded_topics?: List<string>; groups?: List<string>; link: string; rate?: number; topics: List<string>; };
      result: { access_differences?: List<string> | null; acls: List<string>; dry_run: boolean; existed: boolean; groups: List<string>; limits: List<string>; link: string; missing_rights: List<string> | null; missing_users: List<string> | null; not_copied: List<NotCopied> | null; quotas: List<string>; refusals: List<string>; removed_acls: List<string>; source_cluster: string; topics: List<{ bytes: number | null; new: boolean; partitions: number; settings: { [key: string]: string }; topic: string; }>; };
    }
    "DELETE /links/{link}": {
      arguments: { link: string; force?: boolean; seen?: string; dry_run?: boolean; };
      result: { dry_run: boolean; link: string; seen?: string; topics: List<string>; unpromoted_topics: number; };
    }
    "GET /links/{link}": {
      arguments: { link: string; };
      result: { access_differences?: List<string> | null; acls: boolean; bytes_per_second: number; excluded_topics: List<string>; groups: List<string>; lag_ms: number | null; lag_records: number | null; missing_rights: List<string> | null; missing_users: List<string> | null; name: string; not_copied: List<NotCopied> | null; problems: List<LinkProblem>; rate: number; since_contact_ms: number | null; source_cluster: string; states: { [key: string]: number }; time_left_ms: number | null; topics: List<string>; unavailable_brokers: List<number>; };
    }
    "POST /links/{link}/copy-anew": {
      arguments: { link: string; dry_run?: boolean; topics: List<string>; };
      result: { dry_run: boolean; partitions: List<StoppedPartition>; topics: List<string>; };
    }
    "GET /links/{link}/groups": {
      arguments: { link: string; limit?: number; after?: string; };
      result: { items: List<LinkedGroup>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /links/{link}/partitions": {
      arguments: { link: string; topic?: string; limit?: number; after?: string; };
      result: { items: List<LinkedPartition>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "POST /links/{link}/pause": {
      arguments: { link: string; dry_run?: boolean; topics: List<string>; };
      result: { dry_run: boolean; partitions: List<StoppedPartition>; topics: List<string>; };
    }
    "POST /links/{link}/release": {
      arguments: { link: string; dry_run?: boolean; groups: List<string>; };
      result: { dry_run: boolean; groups: List<string>; };
    }
    "POST /links/{link}/resume": {
      arguments: { link: string; dry_run?: boolean; topics: List<string>; };
      result: { dry_run: boolean; partitions: List<StoppedPartition>; topics: List<string>; };
    }
    "POST /links/{link}/rewind": {
      arguments: { link: string; dry_run?: boolean; topics: List<string>; };
      result: { dry_run: boolean; partitions: List<StoppedPartition>; topics: List<string>; };
    }
    "GET /links/{link}/topics": {
      arguments: { link: string; topic?: string; limit?: number; after?: string; };
      result: { items: List<LinkedTopic>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /plugins": {
      arguments: { contains?: string; limit?: number; after?: string; };
      result: { items: List<Plugin>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "DELETE /quotas": {
      arguments: { user?: string; client_id?: string; ip?: string; default_user?: boolean; default_client_id?: boolean; default_ip?: boolean; quotas?: List<"producer_byte_rate" | "consumer_byte_rate" | "request_percentage" | "controller_mutation_rate" | "connection_creation_rate">; seen?: string; dry_run?: boolean; };
      result: { before?: { [key: string]: number | null }; dry_run: boolean; quotas: List<Quota>; seen?: string; warnings?: List<string>; };
    }
    "GET /quotas": {
      arguments: { user?: string; client_id?: string; ip?: string; default_user?: boolean; default_client_id?: boolean; default_ip?: boolean; limit?: number; after?: string; };
      result: { items: List<Quota>; next: string | null; total: number; };
    }
    "PATCH /quotas": {
      arguments: { dry_run?: boolean; client_id?: string; default_client_id?: boolean; default_ip?: boolean; default_user?: boolean; ip?: string; seen?: string; user?: string; values: { connection_creation_rate?: number | null; consumer_byte_rate?: number | null; controller_mutation_rate?: number | null; producer_byte_rate?: number | null; request_percentage?: number | null; }; };
      result: { before?: { [key: string]: number | null }; dry_run: boolean; quotas: List<Quota>; seen?: string; warnings?: List<string>; };
    }
    "GET /quotas/check": {
      arguments: { user?: string; client_id?: string; ip?: string; };
      result: { quotas: List<Quota>; };
    }
    "GET /reassignments": {
      arguments: { limit?: number; after?: string; };
      result: { items: List<Reassignment>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "POST /reassignments": {
      arguments: { dry_run?: boolean; partitions: List<PlannedPartition>; seen?: string; throttle?: number | null; };
      result: { dry_run: boolean; seen?: string; summary: MoveSummary; };
    }
    "GET /reassignments/balance": {
      arguments: {  };
      result: { mode: string; moves: List<BalanceMove>; notes: List<BalanceNote>; };
    }
    "POST /reassignments/balance": {
      arguments: { dry_run?: boolean; seen?: string; throttle?: number | null; };
      result: { dry_run: boolean; seen?: string; summary: MoveSummary; };
    }
    "POST /reassignments/cancel": {
      arguments: { dry_run?: boolean; all?: boolean; moves?: List<PlannedPartition>; partitions?: List<PartitionChoice>; };
      result: { cancelled: number; dry_run: boolean; moves?: List<PlannedPartition>; };
    }
    "GET /reassignments/plan": {
      arguments: { topics?: List<string>; away?: List<number>; to?: List<number>; replicas?: number; balance?: boolean; };
      result: { partitions: List<PlannedPartition>; summary: MoveSummary; };
    }
    "GET /restore-window": {
      arguments: { topic?: List<string>; trim?: boolean; };
      result: { caveat?: string; reason: string | null; restorable_ms: number; };
    }
    "GET /session": {
      arguments: {  };
      result: { cluster: { id: string; metadata_current: boolean; name: string | null; } | null; listener: { address: string; name: string; sasl_mechanisms: List<string>; security_protocol: "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT" | "SASL_SSL"; } | null; login_required: boolean; logins: List<"password" | "token" | "certificate">; node: number; principal: string | null; scram_mechanisms?: List<string>; version: string; };
    }
    "GET /telemetry/clients/{client}": {
      arguments: { client: string; };
      result: { instances: List<ClientInstance>; more: boolean; unavailable_brokers: List<number>; };
    }
    "GET /telemetry/subscriptions": {
      arguments: { limit?: number; after?: string; };
      result: { items: List<Subscription>; next: string | null; total: number; };
    }
    "DELETE /telemetry/subscriptions/{subscription}": {
      arguments: { subscription: string; seen?: string; dry_run?: boolean; };
      result: { before?: { [key: string]: string }; dry_run: boolean; seen?: string; };
    }
    "PUT /telemetry/subscriptions/{subscription}": {
      arguments: { subscription: string; dry_run?: boolean; is_new?: boolean; seen?: string; settings: { [key: string]: string }; };
      result: { before?: { [key: string]: string }; dry_run: boolean; seen?: string; };
    }
    "GET /tiers": {
      arguments: { topic?: string; sort?: "topic" | "leader" | "state" | "tiered_bytes" | "local_bytes" | "lag_bytes"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<TieredPartition>; next: string | null; total: number; unavailable_brokers: List<number>; url: string | null; };
    }
    "POST /tiers/claim": {
      arguments: { dry_run?: boolean; };
      result: { dry_run: boolean; notes: List<string>; url: string; };
    }
    "POST /tiers/gc": {
      arguments: { dry_run?: boolean; };
      result: { bytes: number; dry_run: boolean; notes: List<string>; objects: List<{ bytes: number; key: string; reason: string; }>; total: number; };
    }
    "GET /tiers/{topic}/partitions/{partition}/objects": {
      arguments: { topic: string; partition: number; limit?: number; after?: string; };
      result: { items: List<TierObject>; next: string | null; total: number; };
    }
    "GET /tiers/{topic}/partitions/{partition}/verify": {
      arguments: { topic: string; partition: number; from?: number; };
      result: { next_from: number | null; objects: List<{ bytes: number; end: number | null; key: string; max_time_ms: number | null; problem: string | null; start: number | null; state: "ok" | "missing" | "damaged"; }>; };
    }
    "POST /tiers/{topic}/recall": {
      arguments: { topic: string; dry_run?: boolean; };
      result: { complete: boolean; dry_run: boolean; progress: string | null; tiered_bytes: number; };
    }
    "GET /topics": {
      arguments: { contains?: string; internal?: boolean; lag?: boolean; sort?: "name" | "partitions" | "replication_factor" | "records" | "bytes" | "tiered_bytes" | "lag"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<Topic>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "POST /topics": {
      arguments: { dry_run?: boolean; cleanup_policy?: "delete" | "compact" | "compact,delete" | "delete,compact"; config?: { [key: string]: string }; min_insync_replicas?: number; name: string; partitions?: number; replicas?: number; replication_factor?: number; retention_ms?: number; settings?: { [key: string]: string }; };
      result: { dry_run: boolean; id: string | null; name: string; partitions: number | null; replication_factor: number | null; };
    }
    "DELETE /topics/{topic}": {
      arguments: { topic: string; topic_id?: string; seen?: string; dry_run?: boolean; };
      result: { bytes?: number | null; dry_run: boolean; name: string; partitions?: number; records?: number | null; restorable_ms: number; seen?: string; warnings?: List<string>; };
    }
    "GET /topics/{topic}": {
      arguments: { topic: string; lag?: boolean; };
      result: { bytes: number | null; cleanup_policy: string | null; id: string; internal: boolean; lag?: number | null; lag_group?: string | null; min_insync_replicas: number | null; name: string; offline_partitions: number; partitions: number; records: number | null; replication_factor: number; retention_ms: number | null; retention_policy?: string; tiered: boolean | null; tiered_bytes: number | null; unavailable_brokers: List<number>; under_min_isr_partitions: number; under_replicated_partitions: number; };
    }
    "GET /topics/{topic}/keys": {
      arguments: { topic: string; partition?: number; sample?: number; limit?: number; };
      result: { errors: List<PartitionError>; items: List<KeyUse>; keyless_records: number; sampled_records: number; };
    }
    "GET /topics/{topic}/link": {
      arguments: { topic: string; };
      result: { link: string | null; state: "following" | "stopped" | "promoted" | "returning" | "returned" | null; };
    }
    "GET /topics/{topic}/offsets": {
      arguments: { topic: string; time_ms: number; limit?: number; after?: string; };
      result: { items: List<{ offset: number | null; partition: number; problem: string | null; timestamp_ms: number | null; }>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /topics/{topic}/partitions": {
      arguments: { topic: string; sort?: "partition" | "leader" | "start" | "end" | "records" | "bytes"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<Partition>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "POST /topics/{topic}/partitions": {
      arguments: { topic: string; dry_run?: boolean; partitions: number; topic_id?: string; };
      result: { dry_run: boolean; name: string; partitions: number; warnings?: List<string>; };
    }
    "GET /topics/{topic}/partitions/{partition}": {
      arguments: { topic: string; partition: number; };
      result: { adding: List<number>; bytes: number | null; eligible: List<number>; end: number | null; epoch: number; in_sync: List<number>; last_stable: number | null; leader: number | null; partition: number; records: number | null; removing: List<number>; replicas: List<number>; start: number | null; };
    }
    "GET /topics/{topic}/partitions/{partition}/producers": {
      arguments: { topic: string; partition: number; open?: boolean; limit?: number; after?: string; };
      result: { items: List<PartitionProducer>; next: string | null; total: number; };
    }
    "POST /topics/{topic}/partitions/{partition}/producers/{producer}/abort": {
      arguments: { topic: string; partition: number; producer: number; dry_run?: boolean; force?: boolean; open_from?: number; };
      result: { dry_run: boolean; producer: PartitionProducer; };
    }
    "GET /topics/{topic}/partitions/{partition}/segments": {
      arguments: { topic: string; partition: number; limit?: number; after?: string; };
      result: { end_offset: number; high_watermark: number; items: List<Segment>; last_stable_offset: number; leader: number; local_retention: Deletion | null; next: string | null; retention: Deletion; start_offset: number; total: number; };
    }
    "GET /topics/{topic}/records": {
      arguments: { topic: string; partition?: number; offset?: number; time_ms?: number; last?: number; cursor?: string; before?: string; since?: string; end_offset?: number; end_ms?: number; limit?: number; key?: string; header?: List<string>; grep?: string; field?: List<string>; not?: boolean; isolation?: "read_committed" | "read_uncommitted"; cut_bytes?: number; decode?: boolean; };
      result: { at_end: boolean; cursor: string; deleted_offsets: number; errors: List<PartitionError>; previous: string | null; records: List<Record>; skipped_offsets?: number; undecoded_records: number; unstable_offsets: number; warnings?: List<string>; };
      events: { position: { cursor: string; deleted_offsets: number; errors: List<PartitionError>; skipped_offsets?: number; start?: string; undecoded_records: number; warnings?: List<string>; }; record: Record; };
    }
    "POST /topics/{topic}/records": {
      arguments: { topic: string; dry_run?: boolean; acks?: any; headers?: List<any>; key?: any; leaderEpoch?: number; offset?: number; partition?: number | null; timestamp?: number | null; ts?: number | null; tstype?: string; value: any; };
      result: { dry_run: boolean; offset: number | null; partition: number; timestamp: number; };
    }
    "POST /topics/{topic}/records/batch": {
      arguments: { topic: string; dry_run?: boolean; acks?: any; records: List<NewRecord>; };
      result: { dry_run: boolean; errors: List<PartitionError>; records: List<ProducedRecord | null>; };
    }
    "GET /topics/{topic}/search": {
      arguments: { topic: string; key?: string; header?: List<string>; grep?: string; field?: List<string>; not?: boolean; time_ms?: number; keep_late?: boolean; until_ms?: number; partition?: number; offset?: number; cursor?: string; end_offset?: number; end_ms?: number; end?: string; limit?: number; max_bytes?: number; timeout_ms?: number; isolation?: "read_committed" | "read_uncommitted"; cut_bytes?: number; decode?: boolean; as_stored?: boolean; };
      result: { cursor: string; deleted_offsets: number; elapsed_ms: number; end: string; errors: List<PartitionError>; hits: number; records: List<Record>; remaining_offsets: number; scanned_bytes: number; scanned_records: number; stopped: "end" | "hits" | "bytes" | "time"; undecoded_records: number; unstable_offsets: number; warnings?: List<string>; };
      events: { progress: { cursor: string; deleted_offsets: number; elapsed_ms: number; end: string; hits: number; remaining_offsets: number; scanned_bytes: number; scanned_records: number; undecoded_records: number; unstable_offsets: number; }; record: Record; };
    }
    "GET /topics/{topic}/settings": {
      arguments: { topic: string; contains?: string; changed?: boolean; limit?: number; after?: string; };
      result: { items: List<Setting>; next: string | null; total: number; };
    }
    "PATCH /topics/{topic}/settings": {
      arguments: { topic: string; dry_run?: boolean; seen?: string; settings: { [key: string]: string | null }; topic_id?: string; };
      result: { before?: { [key: string]: string | null }; dry_run: boolean; seen?: string; set: List<string>; unset: List<string>; warnings?: List<string>; };
    }
    "POST /topics/{topic}/trim": {
      arguments: { topic: string; dry_run?: boolean; before_ms?: number; before_offset?: number; before_offsets?: List<{ offset: number; partition: number; }>; keep_records?: number; partitions?: List<number>; topic_id?: string; };
      result: { dry_run: boolean; partitions: List<{ new_start: number; old_start: number; partition: number; }>; records: number; restorable_ms: number; };
    }
    "GET /transactions": {
      arguments: { contains?: string; state?: "Empty" | "Ongoing" | "PrepareCommit" | "PrepareAbort" | "CompleteCommit" | "CompleteAbort"; older_than_ms?: number; sort?: "id" | "state" | "timeout_ms" | "started_ms" | "coordinator"; descending?: boolean; limit?: number; after?: string; };
      result: { items: List<Transaction>; next: string | null; total: number; unavailable_brokers: List<number>; };
    }
    "GET /transactions/{transaction}": {
      arguments: { transaction: string; };
      result: { coordinator: number; epoch: number; id: string; partitions: List<TransactionPartition>; producer: number; started_ms: number | null; state: string; timeout_ms: number; };
    }
    "POST /transactions/{transaction}/abort": {
      arguments: { transaction: string; dry_run?: boolean; epoch?: number; producer?: number; started_ms?: number; };
      result: { dry_run: boolean; transaction: Transaction; };
    }
    "GET /users": {
      arguments: { contains?: string; limit?: number; after?: string; };
      result: { items: List<User>; next: string | null; total: number; };
    }
    "POST /users": {
      arguments: { dry_run?: boolean; iterations?: number; mechanisms?: List<"SCRAM-SHA-256" | "SCRAM-SHA-512">; password: string; user: string; };
      result: { credentials: List<Credential>; dry_run: boolean; user: string; warnings?: List<string>; };
    }
    "DELETE /users/{user}": {
      arguments: { user: string; deleted_too?: List<string>; dry_run?: boolean; };
      result: { dry_run: boolean; locks_out: boolean; user: string; warnings?: List<string>; };
    }
    "PUT /users/{user}/password": {
      arguments: { user: string; dry_run?: boolean; iterations?: number; mechanisms?: List<"SCRAM-SHA-256" | "SCRAM-SHA-512">; password: string; };
      result: { credentials: List<Credential>; dry_run: boolean; user: string; warnings?: List<string>; };
    }
  }
}
