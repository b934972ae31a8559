mq-api(7)

# NAME

mq-api - the JSON API over HTTP, and the console

# TURNING IT ON

With *http.api.enable=true*, a broker serves the API and the console on *http.listen*. Any broker answers for the whole cluster. A node that is only a controller serves neither.

'mq serve --dev' and a new install of the package turn it on at 127.0.0.1:9644. If that port is taken, --dev picks a free one and prints it, and the package leaves the API off. An upgrade never turns it on.

```
mq serve --http-listen 127.0.0.1:9644 --set http.api.enable=true
```

The console is at http://127.0.0.1:9644/console/, and /openapi.json describes the routes in OpenAPI 3.1. /livez and /readyz never need a login; for /metrics, see *mq-security*(7).

# REQUESTS

POST, PUT and PATCH take their arguments as a JSON object with the Content-Type application/json. GET and DELETE take them in the query, where a list repeats its parameter. An unknown or repeated argument is an error.

```
$ api=http://127.0.0.1:9644
$ curl -s $api/topics --json '{"name": "orders", "partitions": 3}'
{..."name":"orders",...}
$ curl -s $api/topics/orders/records --json '{"key": "k", "value": "hello", "partition": 0}'
{..."offset":0,...}
```

A name in a path is percent-encoded. Clients remove the segments . and .. from a path, so such a name goes into the query, and - takes its place: /groups/-?group=..

In a list of groups or transactions, a byte of an id that is not UTF-8 is shown as U+FFFD and two hex digits.

Times end in \_ms and count from the epoch. What is unknown is null. Later versions may add fields to a result.

## Paging

A list returns *items*, their *total* on all pages, and *next*. Pass *next* as *after* to get the following page. It is null on the last page.

```
$ next=$(curl -s "$api/topics?limit=1" | jq -r .next)
$ curl -s "$api/topics?limit=1&after=$next"
{"items":[{..."name":"returns",...}],...}
```

## Dry runs

Every route that changes something takes *dry\_run*, in the query or in the body. It makes the checks of the real request, shows the effect with status 200, and changes nothing.

```
$ curl -s -X DELETE "$api/topics/orders?dry_run=true"
{..."dry_run":true...}
```

## Errors

A failure is a problem in the form of RFC 9457. *error* is Kafka's name for it, *detail* says what went wrong, and *hint* says what to try.

```
$ curl -s $api/topics --json '{"name": "orders"}'
{..."error":"TOPIC_ALREADY_EXISTS",...}
```

*400*, *405*, *408*, *413*, *415*
	The request is wrong, too slow or too large.

*401*, *403*
	The login is missing or refused; an ACL denies the request, or its Host or Origin is foreign.

*404*, *409*
	The subject does not exist; the request conflicts with its state, or the feature is off.

*429*, *503*
	A limit or a quota is reached; a leader, a coordinator or a broker is not available. Send the request again later.

*504*
	The request did not finish in time. A change may still take effect.

## Streams

A route with events sends server-sent events to a client that accepts text/event-stream. The result follows as the event *end*, and a failure as the event *error*. The header Last-Event-ID replaces the argument *cursor*. A read or a stream stops when its client leaves, and a change runs to its end.

```
$ curl -sN -H 'Accept: text/event-stream' "$api/topics/orders/search?key=k"
...
data: {..."value":"hello"...}
...
event: end
...
```

## Missing brokers

A result that joins the parts of several brokers names those that did not answer in *unavailable\_brokers*, and their fields are null. A fenced broker is not asked. Another one has 2 s, or 5 s for /health and /doctor. A change of topics, settings or replicas waits up to 2 s for the other brokers, so the next request sees it at any of them.

## Long operations

No request waits for data to move. Poll /reassignments after you start one, and /brokers/ID after a drain. Repeat a decommission or a recall until its result says that it is done; both keep no state. A verification or garbage collection of tiered storage takes one request for each step.

Only the CLI restores from tiered storage, compares replicas, lists the versions of Kafka's requests, and works on the files of a node.

# LOGINS

If any Kafka listener of the broker needs a login, so does the API, also on loopback. ACLs and the audit trail apply as on the Kafka port. GET /session shows who the caller is.

*Password* (curl -u USER)
	It is checked as on the first listener that has PLAIN or SCRAM. A stream ends when its user is deleted or gets a new password.

*Token* (Authorization: Bearer TOKEN)
	It is checked as on the first listener that has OAUTHBEARER. A stream ends when its token expires.

*Client certificate*
	Set *http.tls=true* and *http.ssl.client.auth*. A certificate is a login if an SSL listener takes it as one too. Each request is checked against the present truststore of that listener, and its *ssl.principal.mapping.rules* give the user name. Unless the HTTP port has a truststore of its own, its handshake accepts the listeners' authorities too.

If a SASL\_SSL listener requires a certificate besides the password or token, the API accepts its secrets only with *http.ssl.client.auth=required* and a certificate that the listener accepts. A broker whose listeners all need a login also refuses anonymous requests that other brokers forward.

The settings that 'mq security init' writes have four lines for the API with TLS. Remove their comment marks.

# BEYOND LOOPBACK

A broker refuses to start if its API would listen beyond loopback without logins, or without *http.tls*. If a proxy or the network protects the port, set *http.api.allow.insecure=true*.

A request gets 403 if its Host header is foreign, or if its Origin header differs from the Host. That keeps the pages of other sites from using the API through a browser. IP addresses, localhost and the hosts of the broker's listeners are not foreign. Add other names to *http.api.allowed.hosts*. If a proxy changes the Host header, add its own address to *http.api.allowed.origins*.

# LIMITS

- The URL and the headers together may have 64 KiB.
- A body may have 8 MiB (*http.api.request.max.bytes*), 32 levels and 200,000 values. It must arrive within 10 s (*http.api.request.read.timeout.ms*).
- A chunked body closes its connection after the response. Trailers are ignored, and chunk extensions get 400.
- A request may take 30 s, and a stream 24 hours. A stream ends when its client has read nothing for a minute.
- A search stops in a partition, with an error, at a record that is too large for its patterns. A pattern of 250 instructions may test 1 MiB, and one of up to 64 any size.

## Shares

A broker serves 256 requests at a time, of which 128 may be streams and 8 searches. It holds eight bodies of the largest size, and 64 MiB of responses. The memory for measuring the lag of many groups counts as a response. A user gets more of each only while it holds less than what is free, so one user gets half at most. One address gets three quarters, and up to seven eighths for its users that hold nothing. Clients without a login count as one user for each address.

A request beyond its share gets 429. A read waits for memory instead. While it waits, the broker closes responses whose clients have read nothing for 5 s, or that keep it waiting for 15 s. A stream continues from its last event id.

The port keeps 320 connections, or 64 without the API. A further one displaces the oldest connection without a call, of the address that has most of those. So silent connections keep neither probes nor users out.

Quotas apply, with the client id mq-api. Over its *request\_percentage*, a user waits up to a second before each request and each step of a read. A connection counts against *connection\_creation\_rate* with its first call, so probes do not count.

# ROUTES

This part is generated from the table that also gives /openapi.json.

## cluster

*GET /cluster*
	Show the cluster's id, controller, size and feature levels. Needs: Describe on each counted topic.

	Result:
	- *id* (string): The cluster id.
	- *broker* (integer): The broker that answered.
	- *version* (string): The version of that broker.
	- *controller* (integer or null): The active controller; null if none answered within a second. Needs Describe on the cluster.
	- *brokers* (integer): The number of brokers that are online.
	- *brokers\_down* (integer): The number of registered brokers that are fenced.
	- *topics* (integer): The number of topics, without the internal ones.
	- *internal\_topics* (integer): The number of internal topics.
	- *partitions* (integer): The number of partitions of both kinds of topics.
	- *features* (map of integer): The finalized level of each feature; 0 is off.

*GET /cluster/quorum*
	Show the voters and observers of the controller quorum, and their lag. Needs: Describe on the cluster.

	Result:
	- *leader* (integer): The active controller.
	- *term* (integer): The term, which grows with each election.
	- *committed* (integer): The number of committed entries of the metadata log.
	- *members* (list of QuorumMember): The voters, and then the observers.

*POST /cluster/quorum/voters*
	Make a running observer a voter. Needs: Alter on the cluster.

	Arguments:
	- *node* (integer): The node id.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *node* (integer): The node id.
	- *voters* (integer): The number of voters afterwards.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /cluster/quorum/voters/{node}*
	Make a voter an observer. Needs: Alter on the cluster.

	Arguments:
	- *node* (integer): The node id.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *node* (integer): The node id.
	- *voters* (integer): The number of voters afterwards.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /cluster/features*
	List the finalized and the supported levels of each feature. Needs: no permission.

	Result:
	- *features* (list of Feature): The features, by name.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*PATCH /cluster/features*
	Upgrade or downgrade feature levels. Needs: Alter on the cluster.

	Arguments:
	- *levels* (map of 0 to 32767): The new levels, by feature. Either all are set or none.
	- *downgrade* (no|safe|unsafe, default "no"): Whether a level may fall; with unsafe, even if metadata is lost.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *levels* (map of integer): The levels of all features afterwards.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /health*
	Check the quorum, the brokers and every partition; the status is 200 for an unhealthy cluster too. Needs: Describe on each checked topic; Describe on the cluster for the quorum and the conditions.

	Result:
	- *healthy* (boolean): Whether the quorum works, every broker responds and reports no problem, and every partition has a leader and all replicas in sync.
	- *brokers\_down* (list of integer): The brokers that hold replicas and are down.
	- *offline* (integer): The number of partitions without a leader.
	- *under\_replicated* (integer): The number of other partitions with a replica out of sync.
	- *offline\_partitions* (list of UnhealthyPartition): The first 100 offline partitions; internal topics come last.
	- *under\_replicated\_partitions* (list of UnhealthyPartition): The first 100 under-replicated partitions.
	- *conditions* (list of Condition): What the brokers know to be wrong.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /doctor*
	Diagnose the cluster as this broker sees it, and suggest fixes. Needs: Describe on the cluster and on each checked topic; DescribeConfigs for the checks of settings.

	Result:
	- *findings* (list of DoctorFinding): The problems, and then the warnings.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

## brokers

*GET /brokers*
	List the brokers with their state, replicas and disks. Needs: Describe on each counted topic.

	Arguments:
	- *sort* (id|leads|replicas|replicas\_out\_of\_sync, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Broker): The registered brokers, by id.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /brokers/{broker}*
	Show the state, replicas and disk of a broker. Needs: Describe on each counted topic.

	Arguments:
	- *broker* (integer): The node id of the broker.

	Result:
	- *id* (integer): The node id.
	- *state* (online|stopping|down): A broker that is down is fenced: it leads nothing.
	- *answered* (boolean): Whether the broker answered just now. If not, \`state\` may be out of date.
	- *rack* (string or null): The setting broker.rack.
	- *leads* (integer): The partitions that the broker leads.
	- *preferred\_leads* (integer): The partitions whose preferred leader it is.
	- *replicas* (integer): The replicas that it holds.
	- *replicas\_out\_of\_sync* (integer): Those of them that are not in sync.
	- *replicas\_adding* (integer): Those that a reassignment adds.
	- *replicas\_removing* (integer): Those that a reassignment removes.
	- *drained* (boolean or null): Whether the broker leads only what no other can. Needs DescribeConfigs on the cluster.
	- *why\_fenced* (string or null): Why the controller fenced the broker. This field and the following ones need Describe on the cluster.
	- *voter* (boolean or null): Whether the broker is a voter of the controller quorum.
	- *listeners* (list of Listener or null): Where Kafka clients reach the broker.
	- *version* (string or null): The broker's version; null if it did not answer.
	- *disk* (Disk or null): Null if the broker did not answer or cannot measure its disk.

*POST /brokers/{broker}/drain*
	Move the leadership of partitions off a broker, until it is resumed. Needs: AlterConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *leads* (integer): The partitions that the broker leads now. Leaders move after the response.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/resume*
	Let a drained broker lead again, from the next preferred leader election on. Needs: AlterConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *leads* (integer): The partitions that the broker leads now. Leaders move after the response.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/decommission*
	Take the next step in removing a broker: drain it and move its replicas, or unregister it. Needs: Alter and AlterConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *state* (moving|empty|removed): With moving, repeat the request later. With empty, stop the broker and then repeat the request. With removed, the broker is unregistered.
	- *replicas* (integer): The replicas that the broker still holds.
	- *voter* (boolean): Whether the node is a voter. Remove it from the voters before you stop it.
	- *summary* (MoveSummary or null): The reassignments that this request started.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /brokers/{broker}*
	Unregister a stopped broker that holds no replicas. Needs: Alter on the cluster, and AlterConfigs if the broker is drained.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *dry\_run* (boolean): Whether nothing was changed.

## disks

*GET /disks*
	List the disks of the brokers with their state and space. Needs: Describe on the cluster.

	Arguments:
	- *broker* (integer, optional): List only this broker's disks.

	Result:
	- *items* (list of LogDirectory): By broker and path.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /brokers/{broker}/disks/replicas*
	List the replicas of a broker with their disks and the progress of their moves. Needs: Describe on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *moving* (boolean, default false): List only the replicas that have a move.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of DiskReplica): By topic and partition.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*POST /brokers/{broker}/disks/drain*
	Cordon a disk, and move its replicas to the broker's other disks. Needs: Alter and AlterConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *path* (string): The path of the disk.
	- *rate* (integer, optional): Limit all moves of the broker to these bytes per second, from now on. 0 ends the limit.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *moves* (list of DiskMove): The moves of this request. They run after the response.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/disks/resume*
	Let a drained disk take replicas again. Needs: AlterConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *path* (string): The path of the disk.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/disks/balance*
	Move replicas until the disks of a broker are about equally full. Needs: Alter on the cluster, and AlterConfigs for a rate.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *rate* (integer, optional): Limit all moves of the broker to these bytes per second, from now on. 0 ends the limit.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *moves* (list of DiskMove): The moves of this request. They run after the response.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/disks/cancel*
	Cancel all moves between the disks of a broker. Needs: Alter on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *moves* (list of DiskMove): The moves of this request. They run after the response.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/disks/forget*
	Give up a disk that is not online, with its replicas. Needs: Alter on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *path* (string): The path of the disk.
	- *lose* (list of string, default \[]): The \`last\_copies\` of a dry run. The request fails if the disk holds any other last copy.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *last\_copies* (list of string): The partitions, such as orders-3, of which no running broker has a complete copy.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /brokers/{broker}/disks/retry*
	Let the broker's next start open a hung disk again. Needs: Alter on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *path* (string): The path of the disk.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *dry\_run* (boolean): Whether nothing was changed.

## leaders

*POST /leaders/elect*
	Elect the preferred leaders, or run an unclean election. Needs: Alter on the cluster, and Describe on each named topic.

	Arguments:
	- *partitions* (list of PartitionChoice, optional): The partitions.
	- *all* (boolean, default false): Take all partitions that need an election instead.
	- *unclean* (boolean, default false): Elect the live replica with the best log for each partition without a leader. The acknowledged records that this replica lacks are lost.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *elected* (list of ElectedPartition): The partitions that got a new leader.
	- *failed* (list of UnelectedPartition): The partitions that need one and got none.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /leaders/transfer*
	Make a broker the preferred and the present leader of partitions, without copying data. Needs: Alter on the cluster, and Describe on each named topic.

	Arguments:
	- *partitions* (list of PartitionChoice): The partitions.
	- *to* (integer): The new leader. It must hold an in-sync replica of each partition.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *elected* (list of ElectedPartition): The partitions that got a new leader.
	- *failed* (list of UnelectedPartition): The partitions that need one and got none.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /leaders/hot*
	List the partitions with the most traffic. Needs: Describe on the cluster.

	Arguments:
	- *top* (1 to 1000, default 20): How many partitions to list.

	Result:
	- *partitions* (list of object): The partitions with traffic, the busiest first.
	- *partitions.topic* (string): The name of the topic.
	- *partitions.partition* (integer): The number of the partition.
	- *partitions.broker* (integer): The node id of the broker.
	- *partitions.in\_bytes\_per\_second* (integer): What producers wrote, over about the last ten seconds.
	- *partitions.out\_bytes\_per\_second* (integer): What consumers read.
	- *bytes\_per\_second* (integer): The traffic of all partitions, in and out.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

## reassignments

*GET /reassignments*
	List the reassignments in progress, and how much they have copied. Needs: Describe on the cluster.

	Arguments:
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Reassignment): The partitions that are being reassigned.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /reassignments/plan*
	Plan reassignments; without arguments, the plan spreads all replicas and leaders evenly. Needs: Describe on the cluster and on each planned topic.

	Arguments:
	- *topics* (list of string, optional): Change only these topics.
	- *away* (list of integer, optional): Move all replicas off these brokers.
	- *to* (list of integer, optional): Spread the replicas evenly over these brokers only.
	- *replicas* (1 to 1000, optional): Change the replication factor to this.
	- *balance* (boolean, default false): With \`away\` or \`replicas\`: also balance the other replicas.

	Result:
	- *partitions* (list of PlannedPartition): The partitions that change, with their new replicas.
	- *summary* (MoveSummary): What the reassignments cost and achieve.

*POST /reassignments*
	Start the reassignments of a plan, or none if one of them is invalid. Needs: Alter on the cluster.

	Arguments:
	- *partitions* (list of PlannedPartition): The partitions that change, with their new replicas.
	- *throttle* (integer or null, optional): Limit replication to this many bytes per second and broker, until that is changed; null removes the limit. Needs AlterConfigs on the cluster.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *summary* (MoveSummary): What the reassignments cost and achieve.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /reassignments/balance*
	Start the reassignments that spread all replicas evenly over the brokers that are not drained. Needs: Alter on the cluster.

	Arguments:
	- *throttle* (integer or null, optional): Limit replication to this many bytes per second and broker, until that is changed; null removes the limit. Needs AlterConfigs on the cluster.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *summary* (MoveSummary): What the reassignments cost and achieve.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /reassignments/cancel*
	Cancel reassignments and restore the previous replicas. Needs: Alter on the cluster.

	Arguments:
	- *partitions* (list of PartitionChoice, optional): Cancel the reassignments of these partitions, where there are any.
	- *all* (boolean, default false): Cancel all reassignments instead.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *cancelled* (integer): The number of cancelled reassignments.
	- *dry\_run* (boolean): Whether nothing was changed.

## tiers

*GET /tiers*
	Show which records of the tiered partitions are in the store, and which are local. Needs: Describe on the cluster and on each listed topic.

	Arguments:
	- *topic* (string, optional): List only the partitions of this topic.
	- *sort* (topic|leader|state|tiered\_bytes|local\_bytes|lag\_bytes, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of TieredPartition): The tiered partitions, by topic and number.
	- *url* (string or null): The URL of the store; null if this broker has none.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /tiers/{topic}/partitions/{partition}/objects*
	List the objects that hold a partition's records. Needs: Describe on the cluster and on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of TierObject): The objects, by offset.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*GET /tiers/{topic}/partitions/{partition}/verify*
	Download and check a partition's objects, for about a second in each step. Needs: Alter on the cluster, and Describe on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *from* (integer, optional): The value of \`next\_from\` from the previous step.

	Result:
	- *objects* (list of object): The checked objects. A large one takes several steps.
	- *objects.key* (string): The key, relative to the URL of the store.
	- *objects.start* (integer or null): The first offset in the object.
	- *objects.end* (integer or null): The offset after its last one.
	- *objects.bytes* (integer): Its size, or the bytes that this request verified.
	- *objects.max\_time\_ms* (integer or null): The timestamp of its newest record.
	- *objects.state* (ok|missing|damaged): What the verification found.
	- *objects.problem* (string or null): What is wrong with the object.
	- *next\_from* (integer or null): Pass it as \`from\` for the next step; null after the last step.

*POST /tiers/{topic}/recall*
	Start to copy a topic's records back to the brokers, or stop tiering the topic once they are back. Needs: Describe on the cluster; Describe and AlterConfigs on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *complete* (boolean): Whether the topic is no longer tiered. Repeat the request until it is.
	- *progress* (string or null): What the recall has achieved and what it waits for.
	- *tiered\_bytes* (integer): The bytes of the topic in the store.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /tiers/gc*
	Delete up to 1,000 objects that no partition uses. Needs: Alter on the cluster.

	Arguments:
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *objects* (list of object): The deleted objects; in a dry run, the first 1,000.
	- *objects.key* (string): The key, relative to the URL of the store.
	- *objects.bytes* (integer): The size of the object.
	- *objects.reason* (string): Why no partition needs it.
	- *total* (integer): The number of deleted objects; in a dry run, that of all garbage.
	- *bytes* (integer): Their size.
	- *notes* (list of string): What was found and left alone, such as the objects of other clusters.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /tiers/claim*
	Make this cluster the only owner of its objects, so that it may delete those that another cluster needs. Needs: Alter on the cluster.

	Arguments:
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *url* (string): The URL of the store.
	- *notes* (list of string): What the claim overrules; empty if this cluster already owns its objects.
	- *dry\_run* (boolean): Whether nothing was changed.

## links

*GET /links*
	List the links that copy other clusters, with their lag. Needs: Describe on the cluster.

	Arguments:
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Link): The links, by name.
	- *configured* (list of string): The names of the tables \[link.NAME] of the answering broker.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /links/{link}*
	Show a link's lag, its problems and what it does not copy. Needs: Describe on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].

	Result:
	- *name* (string): The name of the link.
	- *source\_cluster* (string): The cluster id of the source.
	- *topics* (list of string): The patterns of the topics to copy.
	- *excluded\_topics* (list of string): The patterns of the topics to leave out.
	- *groups* (list of string): The patterns of the groups whose offsets are copied.
	- *rate* (integer): The bytes that each broker may copy in a second; 0 for no limit.
	- *acls* (boolean): Whether ACLs are copied.
	- *states* (map of integer): The number of topics in each state.
	- *lag\_records* (integer or null): The offsets still to copy; null if unknown, or after the promotion.
	- *lag\_ms* (integer or null): How far the slowest partition is behind.
	- *time\_left\_ms* (integer or null): The time to catch up; null if the lag is unknown or not shrinking.
	- *since\_contact\_ms* (integer or null): The longest time since a leader heard from the source.
	- *bytes\_per\_second* (integer): The recent rate of the copy.
	- *problems* (list of LinkProblem): The ten most serious problems and warnings.
	- *not\_copied* (list of NotCopied or null): What the link leaves out; null until a broker has read the source.
	- *missing\_rights* (list of string or null): The permissions that the link's login lacks at the source.
	- *missing\_users* (list of string or null): The SCRAM users that only the source has. Passwords cannot be copied.
	- *access\_differences* (list of string or null, optional): How the ACLs, default policies and fences of the clusters differ.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /links/{link}/topics*
	Show the state and lag of a link's topics. Needs: Describe on the cluster and on each listed topic.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topic* (string, optional): List only this topic.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of LinkedTopic): The topics, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /links/{link}/partitions*
	Show the offsets and lag of a link's partitions. Needs: Describe on the cluster and on each listed topic.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topic* (string, optional): List only this topic.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of LinkedPartition): The partitions, by topic and number.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /links/{link}/groups*
	Show which of the source's groups have moved to this cluster. Needs: Describe on the cluster and on each listed group.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of LinkedGroup): The groups, by id.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /topics/{topic}/link*
	Show whether a topic belongs to a link. Needs: Describe on the topic.

	Arguments:
	- *topic* (string): The name of the topic.

	Result:
	- *link* (string or null): The name of the link; null if there is none.
	- *state* (following|stopped|promoted|returning|returned or null): The topic's state. Only a promoted topic takes writes.

*POST /links*
	Start to copy the cluster that the brokers' table \[link.NAME] names, or replace a link's patterns and rate. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topics* (list of string): Regular expressions that match the whole names of the topics to copy.
	- *excluded\_topics* (list of string, default \[]): Likewise, the topics to leave out.
	- *groups* (list of string, default \[".\*"]): Likewise, the groups whose offsets are copied.
	- *rate* (integer, default 0): The bytes that each broker may copy in a second; 0 for no limit.
	- *acls* (boolean, default true): Copy the ACLs.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *source\_cluster* (string): The cluster id of the source.
	- *existed* (boolean): Whether the link existed before.
	- *topics* (list of object): The topics that the link will create or change.
	- *topics.topic* (string): The name of the topic.
	- *topics.partitions* (integer): The number of partitions at the source.
	- *topics.bytes* (integer or null): The size of one replica on the source's disks; null if unknown.
	- *topics.new* (boolean): Whether the link creates it.
	- *topics.settings* (map of string): The settings that the link sets.
	- *acls* (list of string): The ACLs that it will add.
	- *removed\_acls* (list of string): The ACLs that it has added, and will remove.
	- *quotas* (list of string): The quotas that it will set or remove.
	- *groups* (list of string): The groups whose offsets it will copy.
	- *not\_copied* (list of NotCopied or null): What the link leaves out; null until a broker has read the source.
	- *missing\_rights* (list of string or null): The permissions that the link's login lacks at the source.
	- *missing\_users* (list of string or null): The SCRAM users that only the source has. Passwords cannot be copied.
	- *access\_differences* (list of string or null, optional): How the ACLs, default policies and fences of the clusters differ.
	- *limits* (list of string): What will not work with this source, or needs care.
	- *refusals* (list of string): In a dry run: why the link would be refused.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /links/{link}*
	Delete a link. Its topics keep their records and become writable. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *force* (boolean, default false): Delete it during a promotion or a return too.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topics* (list of string): The topics that it had.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /links/{link}/pause*
	Stop copying topics. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topics* (list of string): The names of the topics.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *topics* (list of string): The names of the topics.
	- *partitions* (list of StoppedPartition): The partitions that had stopped their topics.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /links/{link}/resume*
	Continue to copy stopped topics. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topics* (list of string): The names of the topics.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *topics* (list of string): The names of the topics.
	- *partitions* (list of StoppedPartition): The partitions that had stopped their topics.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /links/{link}/rewind*
	Set aside the records that the source has lost, and continue to copy. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topics* (list of string): The names of the topics.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *topics* (list of string): The names of the topics.
	- *partitions* (list of StoppedPartition): The partitions that had stopped their topics.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /links/{link}/copy-anew*
	Empty the partitions that have stopped a topic, or all if none has, and copy them again. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *topics* (list of string): The names of the topics.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *topics* (list of string): The names of the topics.
	- *partitions* (list of StoppedPartition): The partitions that had stopped their topics.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /links/{link}/release*
	Let groups run in this cluster without waiting for the source, and stop copying their offsets. Needs: Alter on the cluster.

	Arguments:
	- *link* (string): The name of the link, as in \[link.NAME].
	- *groups* (list of string): The ids of the groups.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *groups* (list of string): The ids of the groups.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /cutover/verify*
	Compare linked topics with their source. Needs: Alter on the cluster, and Read on the topics.

	Arguments:
	- *topics* (list of string, optional): Topics of one link.
	- *all* (boolean, default false): Take all topics of the link.
	- *link* (string, optional): The link for \`all\`, if the cluster has several.
	- *full* (boolean, default false): Also compare the records that were verified before.
	- *cursor* (integer, default 0): From the previous response.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *link* (string or null): The name of the link.
	- *dry\_run* (boolean): Whether nothing was changed.
	- *done* (boolean): If false, repeat the request with \`cursor\`.
	- *step* (string or null): The step that waits: check, verify, fence, drain, copy, groups or switch.
	- *waiting* (string or null): What it waits for.
	- *cursor* (integer): For the next request.
	- *progress* (integer): A number that grows while a step reads records.
	- *partitions* (list of CutoverPartition): The outcome, once it is done.
	- *groups* (list of string): The groups whose offsets were returned.
	- *warnings* (list of string): What the operator should know. Later responses may not repeat them.

*POST /cutover/promote*
	Fence the source, and make linked topics writable once they are equal to it. Needs: Alter on the cluster, and Read on the topics.

	Arguments:
	- *topics* (list of string, optional): Topics of one link.
	- *all* (boolean, default false): Take all topics of the link.
	- *link* (string, optional): The link for \`all\`, if the cluster has several.
	- *unfenced* (boolean, default false): Do not fence the source. Its producers must be stopped.
	- *force* (boolean, default false): Do not contact the source. What was not copied is lost.
	- *allow\_everyone* (boolean, optional): The source's allow.everyone.if.no.acl.found, if it hides that setting.
	- *give\_up* (boolean, default false): Undo what earlier requests have begun, so that one of the clusters takes writes.
	- *cursor* (integer, default 0): From the previous response.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *link* (string or null): The name of the link.
	- *dry\_run* (boolean): Whether nothing was changed.
	- *done* (boolean): If false, repeat the request with \`cursor\`.
	- *step* (string or null): The step that waits: check, verify, fence, drain, copy, groups or switch.
	- *waiting* (string or null): What it waits for.
	- *cursor* (integer): For the next request.
	- *progress* (integer): A number that grows while a step reads records.
	- *partitions* (list of CutoverPartition): The outcome, once it is done.
	- *groups* (list of string): The groups whose offsets were returned.
	- *warnings* (list of string): What the operator should know. Later responses may not repeat them.

*POST /cutover/return*
	Give promoted topics back to their source, with their new records and group offsets. Needs: Alter on the cluster, Read on the topics, and Describe on all groups.

	Arguments:
	- *topics* (list of string, optional): Topics of one link.
	- *all* (boolean, default false): Take all topics of the link.
	- *link* (string, optional): The link for \`all\`, if the cluster has several.
	- *as\_producer* (boolean, default false): Produce the records even if the source could copy them.
	- *force* (boolean, default false): Accept missing tombstones, records that are sent twice, and late writes. With \`cancel\`: do not fence the source.
	- *cancel* (boolean, default false): End an unfinished return, and make the topics writable again.
	- *give\_up* (boolean, default false): Undo what earlier requests have begun, so that one of the clusters takes writes.
	- *cursor* (integer, default 0): From the previous response.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *link* (string or null): The name of the link.
	- *dry\_run* (boolean): Whether nothing was changed.
	- *done* (boolean): If false, repeat the request with \`cursor\`.
	- *step* (string or null): The step that waits: check, verify, fence, drain, copy, groups or switch.
	- *waiting* (string or null): What it waits for.
	- *cursor* (integer): For the next request.
	- *progress* (integer): A number that grows while a step reads records.
	- *partitions* (list of CutoverPartition): The outcome, once it is done.
	- *groups* (list of string): The groups whose offsets were returned.
	- *warnings* (list of string): What the operator should know. Later responses may not repeat them.

*POST /cutover/follow*
	Copy the topics that another cluster returns; that cluster sends this request. Needs: Alter on the cluster, and Read and Delete on the topics.

	Arguments:
	- *cluster* (string): The id of the returning cluster.
	- *topics* (list of object): The topics.
	- *topics.topic* (string): The name of the topic.
	- *topics.id* (string): Its id in the returning cluster.
	- *topics.truncations* (list of integer): By partition: the offset from which records are set aside, or -1.
	- *topics.verified\_ends* (list of integer): By partition. Earlier records are not compared.
	- *finish* (boolean, default false): Stop copying, and make the topics writable.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *link* (string or null): The name of the link.
	- *dry\_run* (boolean): Whether nothing was changed.
	- *done* (boolean): If false, repeat the request with \`cursor\`.
	- *step* (string or null): The step that waits: check, verify, fence, drain, copy, groups or switch.
	- *waiting* (string or null): What it waits for.
	- *cursor* (integer): For the next request.
	- *progress* (integer): A number that grows while a step reads records.
	- *partitions* (list of CutoverPartition): The outcome, once it is done.
	- *groups* (list of string): The groups whose offsets were returned.
	- *warnings* (list of string): What the operator should know. Later responses may not repeat them.

## plugins

*GET /plugins*
	List the plugins of each broker with their state. Needs: Describe on the cluster.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Plugin): The plugins, by broker and name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

## topics

*GET /topics*
	List the topics with their health and size. Needs: Describe on each listed topic.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *internal* (boolean, default false): Also list the internal topics, after all others.
	- *lag* (boolean, default false): Also measure the lag of the groups.
	- *sort* (name|partitions|replication\_factor|records|bytes|tiered\_bytes|lag, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Topic): The topics, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*POST /topics*
	Create a topic. Needs: Create on the topic or the cluster.

	Arguments:
	- *name* (string): The name: letters, digits, '.', '\_' and '-'.
	- *partitions* (integer, optional): The number of partitions. The default is num.partitions.
	- *replication\_factor* (1 to 32767, optional): The number of replicas of each partition. The default is default.replication.factor.
	- *retention\_ms* (integer, optional): The setting retention.ms: how long records are kept; -1 is forever.
	- *min\_insync\_replicas* (integer, optional): The setting min.insync.replicas.
	- *cleanup\_policy* (delete|compact|compact,delete|delete,compact, optional): The setting cleanup.policy.
	- *settings* (map of string, default {}): Other topic settings, by their Kafka names. Times and sizes may have a unit, as in 7d or 1GiB.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result, with status 201:
	- *name* (string): The name of the topic.
	- *id* (string or null): The id of the new topic; null in a dry run.
	- *partitions* (integer or null): The number of partitions. A default needs DescribeConfigs to be shown.
	- *replication\_factor* (integer or null): The number of replicas. The same holds for its default.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /topics/{topic}*
	Show the health and size of a topic. Needs: Describe on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *lag* (boolean, default false): Also measure the lag of the groups.

	Result:
	- *name* (string): The name of the topic.
	- *id* (string): The id. A topic that is created again gets another one.
	- *internal* (boolean): Whether the topic holds the state of groups or transactions.
	- *partitions* (integer): The number of partitions.
	- *replication\_factor* (integer): The number of replicas of the first partition.
	- *offline\_partitions* (integer): The partitions without a leader.
	- *under\_replicated\_partitions* (integer): The partitions that have a leader and a replica out of sync.
	- *under\_min\_isr\_partitions* (integer): Those of them that reject acks=all.
	- *records* (integer or null): The end offsets minus the start offsets, so compacted records and transaction markers count. Null if a leader did not report its offsets.
	- *bytes* (integer or null): The size of the leaders' local logs. Needs Describe on the cluster.
	- *tiered\_bytes* (integer or null): The size in tiered storage. Needs Describe on the cluster.
	- *lag* (integer or null, optional): On request: the largest lag of a group on this topic, in records. Null if the lag of any group is unknown.
	- *lag\_group* (string or null, optional): The group with that lag. Only groups with Describe count.
	- *cleanup\_policy* (string or null): The setting cleanup.policy. It and the next three need DescribeConfigs.
	- *retention\_ms* (integer or null): The setting retention.ms; -1 is forever.
	- *min\_insync\_replicas* (integer or null): How many replicas must be in sync for acks=all.
	- *tiered* (boolean or null): The setting remote.storage.enable.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*DELETE /topics/{topic}*
	Delete a topic and its records. Needs: Delete on the topic or the cluster.

	Arguments:
	- *topic* (string): The name of the topic.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *name* (string): The name of the topic.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /topics/{topic}/partitions*
	Raise the number of partitions, after which most keys map to another partition. Needs: Alter on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partitions* (integer): The new total number of partitions.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *name* (string): The name of the topic.
	- *partitions* (integer): The new total number of partitions.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /topics/{topic}/partitions*
	List the partitions of a topic with their replicas and offsets. Needs: Describe on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *sort* (partition|leader|start|end|records|bytes, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Partition): The partitions, by number.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /topics/{topic}/partitions/{partition}*
	Show the replicas and offsets of one partition. Needs: Describe on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.

	Result:
	- *partition* (integer): The number of the partition.
	- *leader* (integer or null): The broker that leads; null while the partition is offline.
	- *epoch* (integer): The leader epoch, which grows with each new leader.
	- *replicas* (list of integer): The brokers that hold a replica. The first is the preferred leader.
	- *in\_sync* (list of integer): The in-sync replicas.
	- *eligible* (list of integer): The replicas that are out of sync but hold all committed records.
	- *adding* (list of integer): The replicas that a reassignment adds.
	- *removing* (list of integer): The replicas that a reassignment removes.
	- *start* (integer or null): The first offset. All offsets are null if no leader reported them.
	- *last\_stable* (integer or null): The end for read\_committed consumers.
	- *end* (integer or null): The high watermark: the offset after the last committed record.
	- *records* (integer or null): The end minus the start.
	- *bytes* (integer or null): The size of the leader's local log. Needs Describe on the cluster.

*GET /topics/{topic}/offsets*
	Find the offset of a time in each partition. Needs: Describe on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *time\_ms* (integer): The time, in milliseconds since the epoch.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of object): The partitions, by number.
	- *items.partition* (integer): The number of the partition.
	- *items.offset* (integer or null): The first record at or after the time, or the end if there is none.
	- *items.timestamp\_ms* (integer or null): The timestamp of that record; null at the end.
	- *items.problem* (string or null): Why the offset is null.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*POST /topics/{topic}/trim*
	Delete the oldest records of a topic, or all of them. Needs: Delete on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partitions* (list of integer, optional): The partitions to trim. The default is all.
	- *before\_offset* (integer, optional): The first offset to keep. Give this field or one of the next two.
	- *before\_ms* (integer, optional): Keep the first record at or after this time, and all that follow it.
	- *keep\_records* (integer, optional): Keep this many offsets at the end of each partition; 0 empties them.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *partitions* (list of object): The partitions, by number.
	- *partitions.partition* (integer): The number of the partition.
	- *partitions.old\_start* (integer): The first offset before; -1 for a damaged log.
	- *partitions.new\_start* (integer): The first offset afterwards.
	- *records* (integer): How many offsets were deleted in all.
	- *dry\_run* (boolean): Whether nothing was changed.

## settings

*GET /topics/{topic}/settings*
	List the settings of a topic with their sources. Needs: DescribeConfigs on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *contains* (string, optional): List only the items whose name contains this text.
	- *changed* (boolean, default false): List only the settings that are set.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Setting): The settings, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PATCH /topics/{topic}/settings*
	Set or unset settings of a topic. Needs: AlterConfigs on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *settings* (map of string): The new values, by name; null unsets a setting. Times and sizes may have a unit, as in 7d or 1GiB. Either all changes are made or none.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *set* (list of string): The settings that got a value.
	- *unset* (list of string): The settings that had a value and were unset.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /brokers/{broker}/settings*
	List the settings of a running broker with their sources. Needs: DescribeConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *contains* (string, optional): List only the items whose name contains this text.
	- *changed* (boolean, default false): List only the settings that are set.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Setting): The settings, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PATCH /brokers/{broker}/settings*
	Set or unset dynamic settings of a broker. Needs: AlterConfigs on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.
	- *settings* (map of string): The new values, by name; null unsets a setting. Times and sizes may have a unit, as in 7d or 1GiB. Either all changes are made or none.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *set* (list of string): The settings that got a value.
	- *unset* (list of string): The settings that had a value and were unset.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /cluster/settings*
	List the dynamic defaults that are set for all brokers. Needs: DescribeConfigs on the cluster.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Setting): The settings, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PATCH /cluster/settings*
	Set or unset dynamic defaults of all brokers. Needs: AlterConfigs on the cluster.

	Arguments:
	- *settings* (map of string): The new values, by name; null unsets a setting. Times and sizes may have a unit, as in 7d or 1GiB. Either all changes are made or none.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *set* (list of string): The settings that got a value.
	- *unset* (list of string): The settings that had a value and were unset.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /groups/{group}/settings*
	List the settings of a group with their sources. Needs: DescribeConfigs on the group.

	Arguments:
	- *group* (string): The id of the group.
	- *contains* (string, optional): List only the items whose name contains this text.
	- *changed* (boolean, default false): List only the settings that are set.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Setting): The settings, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PATCH /groups/{group}/settings*
	Set or unset settings of a group. Needs: AlterConfigs on the group.

	Arguments:
	- *group* (string): The id of the group.
	- *settings* (map of string): The new values, by name; null unsets a setting. Times and sizes may have a unit, as in 7d or 1GiB. Either all changes are made or none.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *set* (list of string): The settings that got a value.
	- *unset* (list of string): The settings that had a value and were unset.
	- *dry\_run* (boolean): Whether nothing was changed.

## records

*POST /topics/{topic}/records*
	Append a record, given in the form of mq-json(7). Needs: Write on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *key* (any value, optional): A string, null, or {"base64": "..."} for bytes that are not UTF-8.
	- *value* (any value): As the key. Null is a tombstone.
	- *headers* (list of any value, optional): Pairs of \[name, value] in order, each in the form of a key.
	- *partition* (integer or null, optional): The partition. By default the murmur2 hash of the key selects it, as in Java's producer.
	- *ts* (integer or null, optional): The timestamp in milliseconds since the epoch. The default is now.
	- *timestamp* (integer or null, optional): Another name for ts.
	- *offset* (integer, optional): Ignored. A record that was read has it.
	- *tstype* (string, optional): Ignored. A record that was read has it.
	- *leaderEpoch* (integer, optional): Ignored. A record that was read has it.
	- *acks* (any value, default "all"): Whose write to wait for: "all" in-sync replicas, 1 for the leader, or 0.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *partition* (integer): The partition of the record.
	- *offset* (integer or null): Its offset; null in a dry run.
	- *timestamp* (integer): Its timestamp in milliseconds since the epoch.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /topics/{topic}/records/batch*
	Append several records. Needs: Write on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *records* (list of NewRecord): Those of one partition are appended as one batch, which max.message.bytes limits.
	- *acks* (any value, default "all"): Whose write to wait for: "all" in-sync replicas, 1 for the leader, or 0.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *records* (list of ProducedRecord): In the order of the request. The records of a partition that failed are null.
	- *errors* (list of PartitionError): The partitions that failed. If all fail, the request fails.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /topics/{topic}/records*
	Read a page of records in the form of mq-json(7), or follow the topic as a stream of events. Needs: Read on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer, optional): Read only this partition.
	- *offset* (integer, optional): Begin at this offset in each partition, or at the log start if that is later.
	- *time\_ms* (integer, optional): Begin at the first record of each partition that is not older than this time.
	- *last* (1 to 1000, optional): Read this many of the newest records, or of those before the given start.
	- *cursor* (string, optional): Continue at the cursor of an earlier result. It takes precedence over other starts.
	- *before* (string, optional): With last: the value of \`previous\` from an earlier result.
	- *limit* (1 to 1000, default 100): The most records on a page. Large records make a page shorter, and so does a filter after 8 s or 1 GiB.
	- *key* (string, optional): The whole key matches this glob, or a part of it matches re:RE2.
	- *header* (list of string, optional): The record has each of these headers: NAME, NAME=GLOB or NAME=re:RE2.
	- *grep* (string, optional): The value contains a match of this RE2 expression.
	- *field* (list of string, optional): The value is JSON and has each of these fields: PATH=VALUE, as .items\[0].id=7.
	- *not* (boolean, default false): Find the records that do not pass all of key, header, grep and field.
	- *isolation* (read\_committed|read\_uncommitted, default "read\_committed"): With read\_uncommitted, the records of open and aborted transactions are read too.
	- *cut\_bytes* (integer, optional): For display: cut keys and values to this size, and show 100 headers of 256 bytes at most.
	- *decode* (boolean, default false): Show and filter keys and values as the brokers' decoders write them: mq-schemas(7).

	Result:
	- *records* (list of Record): Merged by timestamp, oldest first. Each partition keeps its order.
	- *cursor* (string): Pass it as \`cursor\` for the records that follow.
	- *previous* (string or null): Pass it as \`before\` for the records that precede the page, if any.
	- *at\_end* (boolean): Whether no record follows at present.
	- *undecoded\_records* (integer): With decode: the scanned records that failed to decode. Filters saw their bytes.
	- *deleted\_offsets* (integer): How many offsets from \`offset\` or \`cursor\` on were deleted before they were read.
	- *errors* (list of PartitionError): The partitions that could not be read. Their part is missing.

	Events:
	- *record* (Record): A record. Without a start, the stream begins at the end of each partition.
	- *position* (object): Sent at the beginning and after each group of records.
	- *position.cursor* (string): Pass it as \`cursor\` for the records that follow.
	- *position.undecoded\_records* (integer): With decode: the scanned records that failed to decode. Filters saw their bytes.
	- *position.deleted\_offsets* (integer): How many offsets from \`offset\` or \`cursor\` on were deleted before they were read.
	- *position.errors* (list of PartitionError): The partitions that could not be read. Their part is missing.

*GET /topics/{topic}/search*
	Find records by key, header, value and time, within a budget and at a low priority. Needs: Read on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *key* (string, optional): The whole key matches this glob, or a part of it matches re:RE2.
	- *header* (list of string, optional): The record has each of these headers: NAME, NAME=GLOB or NAME=re:RE2.
	- *grep* (string, optional): The value contains a match of this RE2 expression.
	- *field* (list of string, optional): The value is JSON and has each of these fields: PATH=VALUE, as .items\[0].id=7.
	- *not* (boolean, default false): Find the records that do not pass all of key, header, grep and field.
	- *time\_ms* (integer, optional): The timestamp is not before this time. The search begins there.
	- *until\_ms* (integer, optional): The timestamp is before this time.
	- *partition* (integer, optional): Read only this partition.
	- *offset* (integer, optional): Begin at this offset in each partition, or at the log start if that is later.
	- *cursor* (string, optional): Continue at the cursor of an earlier result. It takes precedence over other starts.
	- *limit* (1 to 1000, default 100): Stop after this many hits.
	- *max\_bytes* (integer, default 1073741824): Stop after reading about this many bytes, as stored.
	- *timeout\_ms* (1 to 600000, default 10000): Stop after this time. Without a stream, 20 s is the most.
	- *isolation* (read\_committed|read\_uncommitted, default "read\_committed"): With read\_uncommitted, the records of open and aborted transactions are read too.
	- *cut\_bytes* (integer, optional): For display: cut keys and values to this size, and show 100 headers of 256 bytes at most.
	- *decode* (boolean, default false): Show and filter keys and values as the brokers' decoders write them: mq-schemas(7).

	Result:
	- *hits* (integer): The number of records found.
	- *scanned\_bytes* (integer): The bytes read, as stored.
	- *scanned\_records* (integer): The records tested.
	- *undecoded\_records* (integer): With decode: the scanned records that failed to decode. Filters saw their bytes.
	- *deleted\_offsets* (integer): How many offsets from \`offset\` or \`cursor\` on were deleted before they were read.
	- *remaining\_offsets* (integer): The offsets left until the end that the topic had at the beginning.
	- *elapsed\_ms* (integer): The time spent.
	- *cursor* (string): Pass it as \`cursor\`, with the same filters, to continue the search.
	- *stopped* (end|hits|bytes|time): Whether the search reached the end, or which limit stopped it.
	- *records* (list of Record): The hits, in order within each partition. Empty in a stream.
	- *errors* (list of PartitionError): The partitions that could not be read. Their part is missing.

	Events:
	- *record* (Record): A hit.
	- *progress* (object): The cost so far. Its id continues the search.
	- *progress.hits* (integer): The number of records found.
	- *progress.scanned\_bytes* (integer): The bytes read, as stored.
	- *progress.scanned\_records* (integer): The records tested.
	- *progress.undecoded\_records* (integer): With decode: the scanned records that failed to decode. Filters saw their bytes.
	- *progress.deleted\_offsets* (integer): How many offsets from \`offset\` or \`cursor\` on were deleted before they were read.
	- *progress.remaining\_offsets* (integer): The offsets left until the end that the topic had at the beginning.
	- *progress.elapsed\_ms* (integer): The time spent.
	- *progress.cursor* (string): Pass it as \`cursor\`, with the same filters, to continue the search.

*GET /topics/{topic}/keys*
	Show the keys that have the most of the newest records. Needs: Read on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer, optional): Read only this partition.
	- *sample* (1 to 100000, default 10000): About how many of the newest records to read.
	- *limit* (1 to 100, default 10): The number of keys to show.

	Result:
	- *items* (list of KeyUse): The keys with the most records first.
	- *sampled\_records* (integer): The size of the sample. It has only the last 15 minutes, unless those are empty.
	- *keyless\_records* (integer): The records of the sample that have no key.
	- *errors* (list of PartitionError): The partitions that could not be read. Their part is missing.

*GET /topics/{topic}/partitions/{partition}/segments*
	List the local and tiered segments of a partition, and show what retention deletes next. Needs: Describe and DescribeConfigs on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Segment): The segments, oldest first.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *leader* (integer): The broker whose segments these are. Those of a follower may end elsewhere.
	- *start\_offset* (integer): The log start offset.
	- *last\_stable\_offset* (integer): Where the records of the oldest open transaction begin.
	- *high\_watermark* (integer): The end of the records that all in-sync replicas have.
	- *end\_offset* (integer): The end of the leader's log.
	- *retention* (Deletion): The records that are deleted next.
	- *local\_retention* (Deletion or null): The local copies that are deleted next, in a tiered topic.

## groups

*GET /groups*
	List the consumer groups with their state, members and lag. Needs: Describe on a group or on the cluster; topics without Describe are left out.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *state* (Empty|PreparingRebalance|CompletingRebalance|Assigning|Reconciling|NotReady|Stable, optional): List only the groups in this state.
	- *topic* (string, optional): List only the groups that have offsets for this topic.
	- *sort* (group|state|coordinator|member\_count|lag|lag\_seconds, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of ListedGroup): The groups, by id.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /groups/{group}*
	Show a group with its members, their partitions, its lag and its rates. Needs: Describe on the group; topics without Describe are left out.

	Arguments:
	- *group* (string): The id of the group.

	Result:
	- *group* (string): The id of the group.
	- *state* (string): Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, NotReady or Stable.
	- *type* (classic|consumer|streams|share): The group protocol.
	- *protocol\_type* (string): Such as consumer or connect. It is empty if the group only has offsets.
	- *protocol* (string or null): The assignor in use.
	- *generation* (integer): The generation, or the group epoch.
	- *coordinator* (integer): The broker that coordinates the group.
	- *member\_count* (integer): The number of members.
	- *members* (list of GroupMember): The members, by id.
	- *topics* (list of string): The topics that the group has offsets for.
	- *lag* (integer or null): The records that are not committed yet, in the partitions whose lag is known.
	- *lag\_seconds* (number or null): The age of the oldest record that is not committed yet, or 0.
	- *unknown\_partitions* (integer): The partitions whose lag is not known.
	- *produce\_rate* (number or null): Records per second that its partitions got in the last 30 s, or longer if the group commits rarely.
	- *consume\_rate* (number or null): Records per second that it committed in that time.
	- *catch\_up\_seconds* (number or null): When the lag is gone at these rates; null if it does not shrink.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /groups/{group}/lag*
	Show the lag of a group by partition, in records and in seconds. Needs: Describe on the group; topics without Describe are left out.

	Arguments:
	- *group* (string): The id of the group.
	- *topic* (string, optional): List only the partitions of this topic.
	- *sort* (committed|end|lag|lag\_seconds|member, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of GroupPartition): The committed and the assigned partitions.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /groups/{group}/curve*
	Show the total lag of a group over the last hour. Needs: Describe on the group and on all its topics.

	Arguments:
	- *group* (string): The id of the group.

	Result:
	- *points* (list of LagPoint): Oldest first, at uneven intervals; the last is the present. They begin when this coordinator took over.

*GET /groups/{group}/history*
	Show the recent rebalances of a group, and the members that left it. Needs: Describe on the group.

	Arguments:
	- *group* (string): The id of the group.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Rebalance): The rebalances, newest first.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *departures* (list of Departure): The last 100 members that left, newest first.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /groups/{group}/offsets*
	List the committed offsets of a group with their metadata. Needs: Describe on the group; topics without Describe are left out.

	Arguments:
	- *group* (string): The id of the group.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of CommittedOffset): The offsets, by topic and partition.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PATCH /groups/{group}/offsets*
	Commit offsets for a group without members, and create the group if necessary. Needs: Read on the group and on each topic.

	Arguments:
	- *group* (string): The id of the group.
	- *offsets* (list of CommittedOffset): The offsets to commit. One outside its partition's range is committed with a warning. A leader epoch that does not fit the log is left out.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *group* (string): The id of the group.
	- *offsets* (list of OffsetMove): The changed offsets.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*POST /groups/{group}/reset*
	Move the offsets of a group without members to one position. Needs: Read on the group and on each topic.

	Arguments:
	- *group* (string): The id of the group.
	- *to* (earliest|latest|offset|time|shift): The new position. One outside a partition's range becomes its start or its end.
	- *offset* (integer, optional): With to=offset: the offset.
	- *time\_ms* (integer, optional): With to=time: move to the first record at or after this time.
	- *shift* (integer, optional): With to=shift: add this to each committed offset; it may be negative.
	- *topic* (string, optional): Reset only this topic. Without it, every committed offset is reset.
	- *partitions* (list of integer, optional): Reset only these partitions of the topic.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *group* (string): The id of the group.
	- *offsets* (list of OffsetMove): The changed offsets.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /groups/{group}/offsets*
	Delete a group's offsets for a topic that no member subscribes to. Needs: Delete on the group and Read on the topic.

	Arguments:
	- *group* (string): The id of the group.
	- *topic* (string): The name of the topic.
	- *partition* (integer, optional): Delete only the offset of this partition.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *group* (string): The id of the group.
	- *offsets* (list of OffsetMove): The changed offsets.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /groups/{group}*
	Delete a group without members, and its offsets. Needs: Delete on the group.

	Arguments:
	- *group* (string): The id of the group.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *group* (string): The id of the group.
	- *offset\_count* (integer): The number of committed offsets that are deleted with it.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /groups/{group}/members/{member}*
	Remove a member without waiting for its session timeout. A member that still runs joins again. Needs: Read on the group.

	Arguments:
	- *group* (string): The id of the group.
	- *member* (string): A member id or a group instance id.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *group* (string): The id of the group.
	- *member* (string): The member id.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /groups/{group}/locks*
	List the records that the members of a share group have received and not finished. Needs: Describe on the group; topics without Describe are left out.

	Arguments:
	- *group* (string): The id of the group.

	Result:
	- *locks* (list of ShareLock): At most 1,000 ranges, the oldest first.
	- *omitted* (integer): How many further ranges there are.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

## transactions

*GET /transactions*
	List the transactional ids and their transactions. Needs: Describe on a transactional id; topics without Describe are left out.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *state* (Empty|Ongoing|PrepareCommit|PrepareAbort|CompleteCommit|CompleteAbort, optional): List only the ids in this state.
	- *older\_than\_ms* (integer, optional): List only the ids whose latest transaction began more than this long ago.
	- *sort* (id|state|timeout\_ms|started\_ms|coordinator, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Transaction): The transactional ids, in order.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /transactions/{transaction}*
	Show the producer, state and partitions of a transactional id. Needs: Describe on the transactional id; topics without Describe are left out.

	Arguments:
	- *transaction* (string): The transactional id.

	Result:
	- *id* (string): The transactional id.
	- *state* (string): Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort.
	- *producer* (integer): The producer id.
	- *epoch* (integer): The producer epoch.
	- *timeout\_ms* (integer): The coordinator aborts a transaction that is open for longer.
	- *started\_ms* (integer or null): When the latest transaction began.
	- *coordinator* (integer): The broker that coordinates it.
	- *partitions* (list of TransactionPartition): The partitions of the transaction that is open or ending.

*POST /transactions/{transaction}/abort*
	Abort an open transaction on all its partitions, and fence its producer. Needs: Write on the transactional id.

	Arguments:
	- *transaction* (string): The transactional id.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *transaction* (Transaction): The transaction before the abort.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /hanging-transactions*
	Find the transactions that are open on a partition and that no coordinator will end. Needs: Read on a topic.

	Arguments:
	- *topic* (string, optional): Search only this topic.
	- *older\_than\_ms* (integer, default 0): List only the producers that have not written for this long.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of HangingTransaction): They are sorted by partition and producer.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /topics/{topic}/partitions/{partition}/producers*
	List the idempotent and transactional producers of a partition. Needs: Read on the topic.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *open* (boolean, default false): List only the producers with an open transaction.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of PartitionProducer): The producers, by id.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*POST /topics/{topic}/partitions/{partition}/producers/{producer}/abort*
	Abort a hanging transaction on one partition. Needs: Read on the topic, and Alter or ClusterAction on the cluster.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *producer* (integer): The producer id.
	- *force* (boolean, default false): Abort it even if a coordinator tracks it, which can tear the transaction.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *producer* (PartitionProducer): The producer before the abort.
	- *dry\_run* (boolean): Whether nothing was changed.

## session

*GET /session*
	Show who the caller is, and whether the API needs a login. Needs: no permission and no login.

	Result:
	- *principal* (string or null): The caller, as ACLs name it. Null if a login is needed and missing.
	- *login\_required* (boolean): Whether the other routes need a login.
	- *logins* (list of password|token|certificate): The ways to log in.
	- *node* (integer): The node id of the broker that answers.
	- *version* (string): Its version of mq.
	- *listener* (object or null): A Kafka listener of that broker. Null without a principal.
	- *listener.name* (string): The name of the listener.
	- *listener.address* (string): HOST:PORT. The host is empty if clients use the address by which they know the broker.
	- *listener.security\_protocol* (PLAINTEXT|SSL|SASL\_PLAINTEXT|SASL\_SSL): Its security protocol.
	- *listener.sasl\_mechanisms* (list of string): Its SASL mechanisms, if it uses SASL.
	- *cluster* (object or null): The cluster of that broker. Null without a principal.
	- *cluster.id* (string): The cluster id.
	- *cluster.name* (string or null): The setting cluster.name of the broker.
	- *cluster.metadata\_current* (boolean): False while the broker reaches no controller quorum. The states of brokers, leaders and ISRs in all its results may then be out of date.

## users

*GET /users*
	List the users who log in with a password. Needs: Describe on the cluster.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of User): The users, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*POST /users*
	Create a user, who has no rights until an ACL grants some. Needs: Alter on the cluster.

	Arguments:
	- *user* (string): The name of the user.
	- *password* (string): One line of text. The broker stores a hash.
	- *mechanisms* (list of SCRAM-SHA-256|SCRAM-SHA-512, optional): The user's mechanisms. The default is both.
	- *iterations* (4096 to 16384, optional): PBKDF2 iterations. A credential keeps its number, and a new one has 4096.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result, with status 201:
	- *user* (string): The name of the user.
	- *credentials* (list of Credential): One for each mechanism.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*PUT /users/{user}/password*
	Change the password for all of a user's mechanisms; open Kafka connections stay logged in. Needs: Alter on the cluster.

	Arguments:
	- *user* (string): The name of the user.
	- *password* (string): One line of text. The broker stores a hash.
	- *mechanisms* (list of SCRAM-SHA-256|SCRAM-SHA-512, optional): Mechanisms to add to those that the user has.
	- *iterations* (4096 to 16384, optional): PBKDF2 iterations. A credential keeps its number, and a new one has 4096.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *user* (string): The name of the user.
	- *credentials* (list of Credential): One for each mechanism.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /users/{user}*
	Delete a user; its ACLs and quotas stay. Needs: Alter on the cluster.

	Arguments:
	- *user* (string): The name of the user.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *user* (string): The name of the user.
	- *dry\_run* (boolean): Whether nothing was changed.

## acls

*GET /acls*
	List ACLs. Needs: Describe on the cluster.

	Arguments:
	- *permission* (Allow|Deny, optional): Only the ACLs with this permission.
	- *principal* (string, optional): Only the ACLs of this principal: app or User:app.
	- *host* (string, optional): Only the ACLs with exactly this host.
	- *operation* (All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|CreateTokens|DescribeTokens|TwoPhaseCommit, optional): Only the ACLs of this operation.
	- *resource\_type* (Topic|Group|Cluster|TransactionalId|DelegationToken|User, optional): Only the ACLs of this type.
	- *resource\_name* (string, optional): Only the ACLs of this name.
	- *pattern\_type* (Literal|Prefixed|Match|Any, optional): Match selects every ACL that applies to the name: by the name, by a prefix or by \*. With a name, the default is Match for a list and Literal for a removal.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Acl): The ACLs, by resource.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*POST /acls*
	Add an ACL for each resource and operation; one that exists already is no error. Needs: Alter on the cluster.

	Arguments:
	- *principal* (string): The principal: app or User:app.
	- *permission* (Allow|Deny, default "Allow"): A Deny wins over an Allow.
	- *host* (string, default "\*"): The client's address, or a range such as 10.0.0.0/24.
	- *topics* (list of string, default \[]): Names of topics.
	- *groups* (list of string, default \[]): Ids of groups.
	- *transactional\_ids* (list of string, default \[]): Transactional ids.
	- *cluster* (boolean, default false): Whether the cluster is a resource.
	- *prefix* (boolean, default false): Whether the names of the resources are prefixes.
	- *operations* (list of All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|CreateTokens|DescribeTokens|TwoPhaseCommit, default \[]): The operations on each resource.
	- *producer* (boolean, default false): Write, Describe and Create on the topics; Write and Describe on the transactional ids.
	- *consumer* (boolean, default false): Read and Describe on the topics; Read on the groups.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result, with status 201:
	- *acls* (list of Acl): The ACLs that were added or removed.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /acls*
	Remove the ACLs that match a filter, which must name a principal or a resource. Needs: Alter on the cluster.

	Arguments:
	- *permission* (Allow|Deny, optional): Only the ACLs with this permission.
	- *principal* (string, optional): Only the ACLs of this principal: app or User:app.
	- *host* (string, optional): Only the ACLs with exactly this host.
	- *operation* (All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|CreateTokens|DescribeTokens|TwoPhaseCommit, optional): Only the ACLs of this operation.
	- *resource\_type* (Topic|Group|Cluster|TransactionalId|DelegationToken|User, optional): Only the ACLs of this type.
	- *resource\_name* (string, optional): Only the ACLs of this name.
	- *pattern\_type* (Literal|Prefixed|Match|Any, optional): Match selects every ACL that applies to the name: by the name, by a prefix or by \*. With a name, the default is Match for a list and Literal for a removal.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *acls* (list of Acl): The ACLs that were added or removed.
	- *warnings* (list of string, optional): Present if the request is valid, but probably not what was meant.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /acls/check*
	Show whether a principal may do something, which rule decides, and what would allow it. Needs: Describe on the cluster, and DescribeConfigs on it to consider super.users.

	Arguments:
	- *principal* (string): The principal: app or User:app.
	- *host* (string, optional): The client's address. Without it, the ACLs that name a host do not count.
	- *topics* (list of string, default \[]): Names of topics.
	- *groups* (list of string, default \[]): Ids of groups.
	- *transactional\_ids* (list of string, default \[]): Transactional ids.
	- *cluster* (boolean, default false): Whether the cluster is a resource.
	- *operations* (list of All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|CreateTokens|DescribeTokens|TwoPhaseCommit, default \[]): The operations on each resource.
	- *producer* (boolean, default false): Write, Describe and Create on the topics; Write and Describe on the transactional ids.
	- *consumer* (boolean, default false): Read and Describe on the topics; Read on the groups.

	Result:
	- *principal* (string): The principal, with its type.
	- *allowed* (boolean): Whether all operations are allowed.
	- *decisions* (list of Decision): One for each resource and operation.
	- *acls\_only* (boolean): Whether super.users and allow.everyone.if.no.acl.found were left out, because the caller may not see them.

## quotas

*GET /quotas*
	List the quotas, or those whose entity has the given parts. Needs: DescribeConfigs on the cluster.

	Arguments:
	- *user* (string, optional): This user. ANONYMOUS is a client without a login.
	- *client\_id* (string, optional): This client id, alone or with a user.
	- *ip* (string, optional): This IP address.
	- *default\_user* (boolean, optional): Each user that has no quota of its own.
	- *default\_client\_id* (boolean, optional): Each client id that has no quota of its own.
	- *default\_ip* (boolean, optional): Each IP address that has no quota of its own.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Quota): The quotas, by entity.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PATCH /quotas*
	Set quotas of a user, a client id or an IP address. Needs: AlterConfigs on the cluster.

	Arguments:
	- *user* (string, optional): This user. ANONYMOUS is a client without a login.
	- *client\_id* (string, optional): This client id, alone or with a user.
	- *ip* (string, optional): This IP address.
	- *default\_user* (boolean, optional): Each user that has no quota of its own.
	- *default\_client\_id* (boolean, optional): Each client id that has no quota of its own.
	- *default\_ip* (boolean, optional): Each IP address that has no quota of its own.
	- *values* (object): The quotas to set. The entity keeps its other quotas.
	- *values.producer\_byte\_rate* (number, optional): Bytes per second, a whole number.
	- *values.consumer\_byte\_rate* (number, optional): Bytes per second, a whole number.
	- *values.request\_percentage* (number, optional): The time for requests. 100 is one thread.
	- *values.controller\_mutation\_rate* (number, optional): Partitions that are created or deleted per second.
	- *values.connection\_creation\_rate* (number, optional): Connections per second. It is the only quota of an IP address.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *quotas* (list of Quota): The quotas that were set or deleted.
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /quotas*
	Delete quotas of a user, a client id or an IP address. Needs: AlterConfigs on the cluster.

	Arguments:
	- *user* (string, optional): This user. ANONYMOUS is a client without a login.
	- *client\_id* (string, optional): This client id, alone or with a user.
	- *ip* (string, optional): This IP address.
	- *default\_user* (boolean, optional): Each user that has no quota of its own.
	- *default\_client\_id* (boolean, optional): Each client id that has no quota of its own.
	- *default\_ip* (boolean, optional): Each IP address that has no quota of its own.
	- *quotas* (list of producer\_byte\_rate|consumer\_byte\_rate|request\_percentage|controller\_mutation\_rate|connection\_creation\_rate, optional): The quotas to delete. The default is all.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *quotas* (list of Quota): The quotas that were set or deleted.
	- *dry\_run* (boolean): Whether nothing was changed.

*GET /quotas/check*
	Show which quotas apply to a client. Needs: DescribeConfigs on the cluster.

	Arguments:
	- *user* (string, optional): This user. ANONYMOUS is a client without a login.
	- *client\_id* (string, optional): This client id, alone or with a user.
	- *ip* (string, optional): This IP address.

	Result:
	- *quotas* (list of Quota): The most specific entry of each quota.

## clients

*GET /clients*
	List the clients that are connected to the Kafka listeners. Needs: Describe on the cluster; without it, the list has only the principal's own clients.

	Arguments:
	- *contains* (string, optional): List only the items whose name contains this text.
	- *principal* (string, optional): List only the clients of this principal: app or User:app.
	- *sort* (client\_id|principal|connections|connected\_ms, optional): Sort the whole list by this field. Items where it is null come last.
	- *descending* (boolean, optional): With \`sort\`: the largest value first.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Client): The clients, by client id and principal.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

## telemetry

*GET /telemetry/clients/{client}*
	Show the latest metrics that the instances of a client have pushed. Needs: Describe on the cluster; without it, only the principal's own clients are shown.

	Arguments:
	- *client* (string): A client id, a client instance id, a user or an IP address.

	Result:
	- *instances* (list of ClientInstance): The ten that pushed last, newest first.
	- *more* (boolean): Whether the brokers have further reports of this client.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /telemetry/subscriptions*
	List the subscriptions to client metrics. Needs: DescribeConfigs on the cluster.

	Arguments:
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Subscription): The subscriptions, by name.
	- *total* (integer): The number of items on all pages.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.

*PUT /telemetry/subscriptions/{subscription}*
	Create a subscription to client metrics, or replace all its settings. Needs: AlterConfigs on the cluster.

	Arguments:
	- *subscription* (string): The name of the subscription.
	- *settings* (map of string): The settings metrics, interval.ms and match of mq-telemetry(7).
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *dry\_run* (boolean): Whether nothing was changed.

*DELETE /telemetry/subscriptions/{subscription}*
	Delete a subscription to client metrics, if it exists. Needs: AlterConfigs on the cluster.

	Arguments:
	- *subscription* (string): The name of the subscription.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *dry\_run* (boolean): Whether nothing was changed.

## explain

*GET /explain*
	Sweep the whole cluster, and rank its problems and warnings. Needs: Describe on each checked topic and group; Describe on the cluster for brokers and other users' clients.

	Result:
	- *subject* (string): What was explained, such as partition orders:3.
	- *findings* (list of Finding): The most severe and urgent first. The sweep of the cluster leaves out those with the severity info.
	- *omitted* (integer): How many further problems and warnings there are.
	- *silenced* (list of Silence): The silences that have removed findings.
	- *checked* (list of string): What the brokers have checked.
	- *unknown* (list of string): What they could not see.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /explain/group/{group}*
	Explain why a group lags, rebalances or is stuck. Needs: Describe on the group.

	Arguments:
	- *group* (string): The id of the group.

	Result:
	- *subject* (string): What was explained, such as partition orders:3.
	- *findings* (list of Finding): The most severe and urgent first. The sweep of the cluster leaves out those with the severity info.
	- *omitted* (integer): How many further problems and warnings there are.
	- *silenced* (list of Silence): The silences that have removed findings.
	- *checked* (list of string): What the brokers have checked.
	- *unknown* (list of string): What they could not see.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /explain/topic/{topic}*
	Explain a topic's replication, speed, hot keys and retention, or find a record. Needs: Describe on the topic; Read to see keys and records.

	Arguments:
	- *topic* (string): The name of the topic.
	- *key* (string, optional): Find the record with this key, instead of running the other rules.
	- *offset* (integer, optional): Find the record at this offset, instead of running the other rules.

	Result:
	- *subject* (string): What was explained, such as partition orders:3.
	- *findings* (list of Finding): The most severe and urgent first. The sweep of the cluster leaves out those with the severity info.
	- *omitted* (integer): How many further problems and warnings there are.
	- *silenced* (list of Silence): The silences that have removed findings.
	- *checked* (list of string): What the brokers have checked.
	- *unknown* (list of string): What they could not see.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /explain/partition/{topic}/{partition}*
	Explain the same for one partition. Needs: Describe on the topic; Read to see keys and records.

	Arguments:
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *key* (string, optional): Find the record with this key, instead of running the other rules.
	- *offset* (integer, optional): Find the record at this offset, instead of running the other rules.

	Result:
	- *subject* (string): What was explained, such as partition orders:3.
	- *findings* (list of Finding): The most severe and urgent first. The sweep of the cluster leaves out those with the severity info.
	- *omitted* (integer): How many further problems and warnings there are.
	- *silenced* (list of Silence): The silences that have removed findings.
	- *checked* (list of string): What the brokers have checked.
	- *unknown* (list of string): What they could not see.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /explain/broker/{broker}*
	Explain why a broker is down or slow, and what it runs out of. Needs: Describe on the cluster.

	Arguments:
	- *broker* (integer): The node id of the broker.

	Result:
	- *subject* (string): What was explained, such as partition orders:3.
	- *findings* (list of Finding): The most severe and urgent first. The sweep of the cluster leaves out those with the severity info.
	- *omitted* (integer): How many further problems and warnings there are.
	- *silenced* (list of Silence): The silences that have removed findings.
	- *checked* (list of string): What the brokers have checked.
	- *unknown* (list of string): What they could not see.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /explain/client/{client}*
	Explain why a client was refused, denied or throttled. Needs: Describe on the cluster, unless the client is the principal's own.

	Arguments:
	- *client* (string): A client id, a user as app or User:app, or an IP address.

	Result:
	- *subject* (string): What was explained, such as partition orders:3.
	- *findings* (list of Finding): The most severe and urgent first. The sweep of the cluster leaves out those with the severity info.
	- *omitted* (integer): How many further problems and warnings there are.
	- *silenced* (list of Silence): The silences that have removed findings.
	- *checked* (list of string): What the brokers have checked.
	- *unknown* (list of string): What they could not see.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /explain/silences*
	List the silences that are in force. Needs: Describe on the cluster.

	Result:
	- *items* (list of Silence): The silences, by cause.

*POST /explain/silences*
	Leave out the findings of one cause for one subject, for up to 30 days. Needs: Alter on the cluster.

	Arguments:
	- *cause* (string): The id of the cause. mq-explain(7) lists all.
	- *kind* (cluster|broker|topic|group|client, default "cluster"): The kind of the finding's subject.
	- *name* (string, optional): Its name or id; none for the cluster.
	- *for\_ms* (integer): For how long. 0 ends an earlier silence.
	- *dry\_run* (boolean, default false): Check the request and show its effect, but change nothing.

	Result:
	- *silence* (Silence): The silence.
	- *dry\_run* (boolean): Whether nothing was changed.
	- *unavailable\_brokers* (list of integer): The brokers that have no copy of it.

## monitoring

*GET /events*
	List what has happened to brokers, topics, partitions and groups. Needs: Describe on the cluster; Describe on a group for its events.

	Arguments:
	- *kind* (list of controller-elected|voters-changed|broker-started|broker-ready|broker-stopping|broker-fenced|broker-removed|topic-created|topic-deleted|partitions-added|config-changed|reassignment-began|reassignment-ended|leader-moved|leader-lost|unclean-election|isr-shrunk|isr-expanded|group-rebalanced|group-member-left, optional): List only these kinds.
	- *subject* (string, optional): List only the events about this subject: broker:ID or group:NAME.
	- *topic* (string, optional): List only the events about this topic.
	- *partition* (integer, optional): List only the events about this partition of \`topic\`.
	- *since\_ms* (integer, optional): List only the events from this time on.
	- *until\_ms* (integer, optional): List only the events up to this time.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of Event): Newest first.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /cluster/timeline*
	List the changes of leaders and ISRs with their reasons. Needs: Describe on the topic, or on the cluster if no topic is named.

	Arguments:
	- *subject* (string, optional): List only the events about this subject: broker:ID or group:NAME.
	- *topic* (string, optional): List only the events about this topic.
	- *partition* (integer, optional): List only the events about this partition of \`topic\`.
	- *since\_ms* (integer, optional): List only the events from this time on.
	- *until\_ms* (integer, optional): List only the events up to this time.
	- *limit* (1 to 1000, default 100): The most items on a page.
	- *after* (string, optional): The value of \`next\` from the previous page.

	Result:
	- *items* (list of TimelineChange): Newest first.
	- *next* (string or null): Pass it as \`after\` for the next page, if any.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /cluster/samples*
	Show throughput, latency and free disk space over the last hour. Needs: Describe on the cluster.

	Arguments:
	- *broker* (integer, optional): Show only this broker.
	- *window\_ms* (5000 to 3600000, default 900000): How far to look back.

	Result:
	- *step\_ms* (integer): The time between two points.
	- *points* (list of SamplePoint): Oldest first. A broker forgets its samples when it restarts.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /cluster/disk-forecast*
	Show how fast each broker's disk fills, and the days that are left. Needs: Describe on the cluster.

	Result:
	- *items* (list of DiskForecast): One for each broker.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /cluster/resources*
	Show all that is limited or can grow in each broker, with its trend and its largest holders. Needs: Describe on the cluster.

	Result:
	- *items* (list of Resource): One for each broker and resource.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

*GET /cluster/heat-map*
	Show the traffic of the busiest partitions over time. Needs: Describe on each topic that is shown.

	Arguments:
	- *topic* (string, optional): Show only this topic.
	- *window\_ms* (5000 to 3600000, default 300000): How far to look back. A column has five seconds up to five minutes, and a minute beyond.
	- *limit* (1 to 100, default 30): The most partitions.

	Result:
	- *step\_ms* (integer): The time of a column.
	- *times\_ms* (list of integer): The start of each column, oldest first. The last one has not ended.
	- *items* (list of HeatRow): The partitions with the most bytes first. A broker keeps its 500 busiest partitions of each column.
	- *unavailable\_brokers* (list of integer): The brokers that did not answer. Their part is missing.

# TYPES

*Acl*
	- *permission* (Allow|Deny): A Deny wins over an Allow.
	- *principal* (string): User:NAME, or User:\* for everyone.
	- *host* (string): The client's address, a range, or \*.
	- *operation* (All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|CreateTokens|DescribeTokens|TwoPhaseCommit): The operation.
	- *resource\_type* (Topic|Group|Cluster|TransactionalId|DelegationToken|User): The type of the resource.
	- *pattern\_type* (Literal|Prefixed): Whether the name is a whole name or a prefix.
	- *resource\_name* (string): The literal name \* stands for all resources of the type.

*AssignedTopic*
	- *topic* (string): The name of the topic.
	- *partitions* (list of integer): Its partitions.

*Broker*
	- *id* (integer): The node id.
	- *state* (online|stopping|down): A broker that is down is fenced: it leads nothing.
	- *answered* (boolean): Whether the broker answered just now. If not, \`state\` may be out of date.
	- *rack* (string or null): The setting broker.rack.
	- *leads* (integer): The partitions that the broker leads.
	- *preferred\_leads* (integer): The partitions whose preferred leader it is.
	- *replicas* (integer): The replicas that it holds.
	- *replicas\_out\_of\_sync* (integer): Those of them that are not in sync.
	- *replicas\_adding* (integer): Those that a reassignment adds.
	- *replicas\_removing* (integer): Those that a reassignment removes.
	- *drained* (boolean or null): Whether the broker leads only what no other can. Needs DescribeConfigs on the cluster.
	- *why\_fenced* (string or null): Why the controller fenced the broker. This field and the following ones need Describe on the cluster.
	- *voter* (boolean or null): Whether the broker is a voter of the controller quorum.
	- *listeners* (list of Listener or null): Where Kafka clients reach the broker.
	- *version* (string or null): The broker's version; null if it did not answer.
	- *disk* (Disk or null): Null if the broker did not answer or cannot measure its disk.

*Client*
	- *client\_id* (string): The first 255 bytes of the client id.
	- *principal* (string): The principal that the connections have.
	- *connections* (integer): The number of open connections to all brokers.
	- *connected\_ms* (integer): When the oldest connection was opened.
	- *brokers* (list of integer): The brokers that it is connected to.
	- *hosts* (list of string): Its addresses; ten at most.
	- *listeners* (list of string): The listeners that it uses.
	- *software* (list of string): The names and versions of its libraries, if it tells them; ten at most.

*ClientInstance*
	- *instance* (string): The client instance id.
	- *client\_id* (string): The first 255 bytes of the client id.
	- *principal* (string): The principal of its connection.
	- *host* (string): Its address.
	- *software* (string): The name and version of its library, if it tells them.
	- *broker* (integer): The broker that received the latest push.
	- *pushed\_ms* (integer): The time of that push.
	- *state* (pushing|silent|closed): A silent instance has not pushed for three intervals and a minute.
	- *metrics* (list of PushedMetric): Its gauges and sums.
	- *omitted\_metrics* (integer): The values of that push that exceeded the limits of mq-telemetry(7).

*CommittedOffset*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *offset* (integer): The next offset that the group reads.
	- *leader\_epoch* (integer or null, optional): The leader epoch of the record before it.
	- *metadata* (string, optional): The text that the client stored with it.

*Condition*
	- *name* (string): The id of the condition, such as no-quorum.
	- *level* (problem|warning): A problem makes the cluster unhealthy, and a warning does not.
	- *summary* (string): The condition in one sentence.
	- *items* (list of string): The first 100 affected partitions, brokers or settings.
	- *total* (integer): How many are affected.

*Credential*
	- *mechanism* (SCRAM-SHA-256|SCRAM-SHA-512): The SASL mechanism. PLAIN and HTTP logins work with either.
	- *iterations* (integer): PBKDF2 iterations.

*CutoverPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *state* (string): The state of the topic afterwards.
	- *end* (integer or null): The offset up to which it was verified, promoted or returned.
	- *source\_end* (integer or null): The source's last known end offset.
	- *difference* (string or null): The first difference that a verification found.
	- *lost* (integer or null): With \`force\`: the offsets that the copy is known to lack.
	- *contact\_age\_ms* (integer or null): With \`force\`: the age of \`source\_end\`. Later writes are lost too.
	- *aborted* (list of object): With \`force\`: the open transactions, which are aborted.
	- *aborted.producer* (integer): The producer id.
	- *aborted.first* (integer): The first offset of the transaction.

*Decision*
	- *allowed* (boolean): The decision.
	- *operation* (All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|CreateTokens|DescribeTokens|TwoPhaseCommit): The operation.
	- *resource* (string): The resource, as Topic:orders.
	- *reason* (string): What decides.
	- *acl* (Acl or null): The ACL that decides, if one does.
	- *commands* (list of string): The commands that would allow a denied operation.

*DecodeNote*
	- *decoder* (string): The name of the decoder.
	- *schema\_id* (integer or null): The schema that the bytes name.
	- *error* (string or null): Why the stored bytes are shown. Null: they are replaced by JSON text.

*Deletion*
	- *state* (due|held|scheduled|never): Due at the next check, due but held back, still within the limits, or without anything to delete.
	- *rule* (time|size|policy|compaction|none): What decides.
	- *held\_by* (policy|upload|replication or null): What holds the deletion back.
	- *start\_offset* (integer): The first offset that is deleted.
	- *end\_offset* (integer): The offset after the last one that is deleted.
	- *bytes* (integer): The size of the segments that are deleted.
	- *at\_ms* (integer or null): When it is due. By size, this is an estimate from the present rate.
	- *bytes\_until* (integer or null): How much the partition must grow before the limit of size applies.
	- *limit\_ms* (integer or null): The limit of age.
	- *limit\_bytes* (integer or null): The limit of size.
	- *summary* (string): All this in one sentence.

*Departure*
	- *time\_ms* (integer): When the member left.
	- *member* (string): The member id.
	- *instance* (string or null): The group.instance.id of a static member.
	- *client\_id* (string): The client id.
	- *host* (string): The address of the client.
	- *cause* (left|session-timeout|missed-join|missed-sync|missed-revocation|invalid): Whether it left by a request, or which timeout removed it.
	- *reason* (string or null): The reason in its request.
	- *session\_timeout\_ms* (integer): Its session timeout.
	- *rebalance\_timeout\_ms* (integer): For a consumer, its max.poll.interval.ms.
	- *joined\_ms* (integer or null): When it had joined.
	- *committed\_ms* (integer or null): When it had last committed.

*Disk*
	- *directory* (string): The log directories, separated by commas.
	- *size* (integer): The bytes of the broker's logs.
	- *free* (integer): The usable bytes of the file systems that are online.
	- *total* (integer): The size of these file systems.
	- *offline\_replicas* (integer): The replicas that are corrupt or could not be opened.

*DiskForecast*
	- *broker* (integer): The node id.
	- *path* (string, optional): Of several disks, the one that is full first. The figures are of that disk.
	- *total\_bytes* (integer): The size of the file system.
	- *free\_bytes* (integer): Its free space.
	- *floor\_bytes* (integer): The broker refuses writes when less is free.
	- *growth\_bytes\_per\_second* (number): The recent growth of the replicas that retention does not limit yet, and of other files if they fill the disk.
	- *growth\_left\_bytes* (number or null): The growth until retention limits all. Null if it never does.
	- *days\_left* (number or null): Until the floor is reached. Null if the growth ends before.
	- *topics* (list of TopicGrowth): The topics that grow fastest.

*DiskMove*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *path* (string): The path of the disk.
	- *size* (integer or null): Its bytes; null unless the disk is online.
	- *to* (string): The path of the target. If it equals \`path\`, the replica's move is canceled.
	- *refusal* (string or null): Why the broker refused this move.

*DiskMoveProgress*
	- *to* (string): The path of the target.
	- *state* (waiting|copying|failed): Each target receives one replica at a time.
	- *copied* (integer): The bytes that the target has.
	- *reason* (string or null): Why the move failed.

*DiskReplica*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *path* (string): The path of the disk.
	- *size* (integer or null): Its bytes; null unless the disk is online.
	- *move* (DiskMoveProgress or null): Its move to another disk, if any.

*DoctorFinding*
	- *level* (problem|warning): A problem fails now or with one more failure. A warning is a risk.
	- *check* (string): The id of the check, such as partitions-offline.
	- *what* (string): The finding in one sentence.
	- *todo* (string): What to do, with a command where there is one.
	- *items* (list of string): The first 100 affected partitions, brokers or settings.
	- *total* (integer): How many are affected.

*ElectedPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *loss* (string, optional): Of an unclean election: which broker leads, and which records it lacks.

*Event*
	- *time\_ms* (integer): When the first broker recorded it.
	- *kind* (controller-elected|voters-changed|broker-started|broker-ready|broker-stopping|broker-fenced|broker-removed|topic-created|topic-deleted|partitions-added|config-changed|reassignment-began|reassignment-ended|leader-moved|leader-lost|unclean-election|isr-shrunk|isr-expanded|group-rebalanced|group-member-left): What happened.
	- *subject* (string or null): The broker or group that it is about, as broker:ID or group:NAME.
	- *summary* (string): The event in one line.
	- *entry* (integer or null): The entry of the metadata log. Its events belong to one decision.
	- *topics* (list of EventTopic): What it is about. With the argument \`topic\` only that topic; otherwise at most 100 partitions.
	- *details* (map of any value): Further facts, by kind, such as \`reason\`.

*EventTopic*
	- *topic* (string): The name of the topic.
	- *partitions* (list of integer): Its partitions that the event is about. Empty for the whole topic.

*Feature*
	- *feature* (string): The name of the feature.
	- *level* (integer): The finalized level; 0 is off.
	- *supported* (list of object): The levels of each broker.
	- *supported.broker* (integer): The node id.
	- *supported.min* (integer): The lowest level that the broker supports.
	- *supported.max* (integer): The highest level that it supports.

*Finding*
	- *cause* (string): The id of the cause. mq-explain(7) lists all.
	- *severity* (problem|warning|info): Whether something fails, works badly, or is as it should be.
	- *summary* (string): The finding in one sentence.
	- *evidence* (list of string): What was observed.
	- *next* (string): The command to run next.
	- *subject* (Subject): What the finding is about.
	- *weight* (integer): The number of affected records or requests, or 0. It ranks similar findings.
	- *harm\_in\_ms* (integer, optional): The time until a limit is reached, if there is a forecast.
	- *culprit* (Subject, optional): The topic, group or client that uses a resource up.
	- *involves* (list of Subject, optional): Where the cause lies, if that is not the subject.
	- *symptom\_of* (string, optional): The cause of another finding in the answer that explains this one.

*GroupMember*
	- *id* (string): The member id.
	- *instance* (string or null): The group.instance.id of a static member.
	- *client\_id* (string): The client id.
	- *host* (string): The address of the client.
	- *subscribed* (list of string): The topics that it subscribes to by name.
	- *assigned* (list of AssignedTopic): The partitions that it owns.
	- *session\_timeout\_ms* (integer): It is removed after this long without a heartbeat.
	- *rebalance\_timeout\_ms* (integer): For a consumer, its max.poll.interval.ms.
	- *joined\_ms* (integer or null): When it joined; null if that was before this coordinator took over.
	- *heartbeat\_ms* (integer): When the coordinator last heard from it.
	- *awaited* (join|sync|revocation|heartbeat|restart or null): What the group waits for it to do.

*GroupPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *committed* (integer or null): The committed offset.
	- *committed\_ms* (integer or null): The time of the last commit.
	- *start* (integer or null): The first offset of the partition.
	- *end* (integer or null): The high watermark.
	- *lag* (integer or null): The records from the committed offset to the end, with transaction markers.
	- *lag\_seconds* (number or null): The age of the first record that is not committed, or 0.
	- *member* (string or null): The instance id or member id of the partition's owner.
	- *problem* (string or null): Why the lag is not known.

*HangingTransaction*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *producer* (integer): The producer id.
	- *epoch* (integer): The producer epoch.
	- *last\_sequence* (integer or null): The sequence of its last record.
	- *last\_ms* (integer or null): The timestamp of its last record.
	- *open\_from* (integer or null): The first offset of its open transaction.
	- *coordinator\_epoch* (integer or null): The coordinator epoch of its last marker.
	- *id* (string or null): The transactional id, if it is still known.

*HeatRow*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *bytes\_in\_per\_second* (list of number): Appended bytes as producers sent them, by column.
	- *records\_in\_per\_second* (list of number): Appended records, by column.
	- *bytes\_out\_per\_second* (list of number): Bytes that consumers read, as stored, by column.

*KeyUse*
	- *key* (any value): In the form of a record's key. It is cut after 1024 bytes.
	- *key\_bytes* (integer): The size of the whole key.
	- *partition* (integer): The partition. A key that is in several partitions is listed for each.
	- *records* (integer): Its records in the sample.
	- *bytes* (integer): The size of their values.
	- *share* (number): Its part of the sample, from 0 to 1.

*LagPoint*
	- *time\_ms* (integer): The time of the sample.
	- *lag* (integer or null): The records that are not committed yet, in the partitions whose lag is known.
	- *lag\_seconds* (number or null): The age of the oldest record that is not committed yet, or 0.

*Link*
	- *name* (string): The name of the link.
	- *source\_cluster* (string): The cluster id of the source.
	- *topics* (list of string): The patterns of the topics to copy.
	- *excluded\_topics* (list of string): The patterns of the topics to leave out.
	- *groups* (list of string): The patterns of the groups whose offsets are copied.
	- *rate* (integer): The bytes that each broker may copy in a second; 0 for no limit.
	- *acls* (boolean): Whether ACLs are copied.
	- *states* (map of integer): The number of topics in each state.
	- *lag\_records* (integer or null): The offsets still to copy; null if unknown, or after the promotion.
	- *lag\_ms* (integer or null): How far the slowest partition is behind.
	- *time\_left\_ms* (integer or null): The time to catch up; null if the lag is unknown or not shrinking.
	- *since\_contact\_ms* (integer or null): The longest time since a leader heard from the source.
	- *bytes\_per\_second* (integer): The recent rate of the copy.
	- *problems* (list of LinkProblem): The ten most serious problems and warnings.
	- *not\_copied* (list of NotCopied or null): What the link leaves out; null until a broker has read the source.
	- *missing\_rights* (list of string or null): The permissions that the link's login lacks at the source.
	- *missing\_users* (list of string or null): The SCRAM users that only the source has. Passwords cannot be copied.
	- *access\_differences* (list of string or null, optional): How the ACLs, default policies and fences of the clusters differ.

*LinkProblem*
	- *problem* (string or null): What is wrong.
	- *next* (string or null): The command that helps.

*LinkedGroup*
	- *group* (string): The id of the group.
	- *state* (following|waiting|moved): Its offsets are copied, its members also wait to join here, or it runs here.
	- *source\_state* (string or null): Its state at the source, if known.
	- *waits\_for* (string or null): Why its members cannot join here yet.

*LinkedPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *state* (following|stopped|promoted|returning|returned): The topic's state. Only a promoted topic takes writes.
	- *leader* (integer or null): The broker that leads, and copies.
	- *end* (integer or null): The high watermark in this cluster.
	- *source\_end* (integer or null): The source's high watermark at the last contact.
	- *verified\_end* (integer or null): The offset up to which the copy was verified.
	- *promoted\_end* (integer or null): The end at the promotion.
	- *lag\_records* (integer or null): The offsets still to copy; null if unknown, or after the promotion.
	- *lag\_ms* (integer or null): How far the slowest partition is behind.
	- *time\_left\_ms* (integer or null): The time to catch up; null if the lag is unknown or not shrinking.
	- *since\_contact\_ms* (integer or null): The longest time since a leader heard from the source.
	- *bytes\_per\_second* (integer): The recent rate of the copy.
	- *problem* (string or null): What is wrong.

*LinkedTopic*
	- *topic* (string): The name of the topic.
	- *state* (following|stopped|promoted|returning|returned): The topic's state. Only a promoted topic takes writes.
	- *reason* (string or null): Why the topic is stopped, such as diverged or gap.
	- *partitions* (integer): The number of partitions.
	- *fenced* (boolean): Whether a promotion has denied writes at the source.
	- *forced* (boolean): Whether it was promoted without the source.
	- *promoted\_at\_ms* (integer or null): When it was promoted.
	- *lag\_records* (integer or null): The offsets still to copy; null if unknown, or after the promotion.
	- *lag\_ms* (integer or null): How far the slowest partition is behind.
	- *time\_left\_ms* (integer or null): The time to catch up; null if the lag is unknown or not shrinking.
	- *since\_contact\_ms* (integer or null): The longest time since a leader heard from the source.
	- *bytes\_per\_second* (integer): The recent rate of the copy.
	- *problem* (string or null): What is wrong.
	- *next* (string or null): The command that helps.

*ListedGroup*
	- *group* (string): The id of the group.
	- *state* (string): Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, NotReady or Stable.
	- *type* (classic|consumer|streams|share): The group protocol.
	- *protocol\_type* (string): Such as consumer or connect. It is empty if the group only has offsets.
	- *coordinator* (integer): The broker that coordinates the group.
	- *member\_count* (integer or null): The number of members; null without Describe on the group.
	- *topics* (list of string): The topics that the group has offsets for.
	- *lag* (integer or null): The records that are not committed yet, in the partitions whose lag is known.
	- *lag\_seconds* (number or null): The age of the oldest record that is not committed yet, or 0.
	- *unknown\_partitions* (integer): The partitions whose lag is not known.

*Listener*
	- *name* (string): The name of the listener.
	- *host* (string or null): The advertised host; null if clients are told the address that they reached.
	- *port* (integer): The advertised port.
	- *protocol* (string): PLAINTEXT, SSL, SASL\_PLAINTEXT or SASL\_SSL.

*LogDirectory*
	- *broker* (integer): The node id of the broker.
	- *path* (string): The path of the disk.
	- *id* (string): The id of the directory. It stays the same under another path.
	- *state* (online|failed|hung|missing|forgotten): mq-disks(7) explains the states.
	- *reason* (string or null): Why the disk is not online.
	- *metadata* (boolean): Whether it is the node's data.dir, which cannot be removed.
	- *cordoned* (boolean): Whether it takes no new replicas.
	- *full* (boolean): Whether it refuses writes for lack of space.
	- *replicas* (integer): The replicas on it. A replica gets its disk with its first record.
	- *leaving* (integer): Those of them that are moving to another disk.
	- *size* (integer or null): The bytes of its logs. The sizes are null unless the disk is online.
	- *free* (integer or null): The usable bytes of its file system.
	- *total* (integer or null): The size of its file system.

*MoveSummary*
	- *changed* (integer): The number of partitions that change.
	- *copied* (integer): The number of replicas that are copied to another broker.
	- *removed* (integer): The number of replicas that are removed.
	- *reordered* (integer): The number of partitions of which only the preferred leader or the order changes.
	- *brokers* (list of PlannedLoad): The load of each broker.

*NewRecord*
	- *topic* (string, optional): Ignored. A record that was read has it.
	- *key* (any value, optional): A string, null, or {"base64": "..."} for bytes that are not UTF-8.
	- *value* (any value): As the key. Null is a tombstone.
	- *headers* (list of any value, optional): Pairs of \[name, value] in order, each in the form of a key.
	- *partition* (integer or null, optional): The partition. By default the murmur2 hash of the key selects it, as in Java's producer.
	- *ts* (integer or null, optional): The timestamp in milliseconds since the epoch. The default is now.
	- *timestamp* (integer or null, optional): Another name for ts.
	- *offset* (integer, optional): Ignored. A record that was read has it.
	- *tstype* (string, optional): Ignored. A record that was read has it.
	- *leaderEpoch* (integer, optional): Ignored. A record that was read has it.

*NotCopied*
	- *kind* (string): One of topic, setting, acl, quota, user and group.
	- *name* (string): Its name at the source.
	- *reason* (string): Why it is not copied.

*OffsetMove*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *from* (integer or null): The committed offset before.
	- *to* (integer or null): The committed offset afterwards.

*Partition*
	- *partition* (integer): The number of the partition.
	- *leader* (integer or null): The broker that leads; null while the partition is offline.
	- *epoch* (integer): The leader epoch, which grows with each new leader.
	- *replicas* (list of integer): The brokers that hold a replica. The first is the preferred leader.
	- *in\_sync* (list of integer): The in-sync replicas.
	- *eligible* (list of integer): The replicas that are out of sync but hold all committed records.
	- *adding* (list of integer): The replicas that a reassignment adds.
	- *removing* (list of integer): The replicas that a reassignment removes.
	- *start* (integer or null): The first offset. All offsets are null if no leader reported them.
	- *last\_stable* (integer or null): The end for read\_committed consumers.
	- *end* (integer or null): The high watermark: the offset after the last committed record.
	- *records* (integer or null): The end minus the start.
	- *bytes* (integer or null): The size of the leader's local log. Needs Describe on the cluster.

*PartitionChoice*
	- *topic* (string): The name of the topic.
	- *partition* (integer, optional): The number of the partition. The default is all of the topic.

*PartitionError*
	- *partition* (integer): The number of the partition.
	- *error* (string): Kafka's name of the error.
	- *message* (string): What went wrong.

*PartitionProducer*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *producer* (integer): The producer id.
	- *epoch* (integer): The producer epoch.
	- *last\_sequence* (integer or null): The sequence of its last record.
	- *last\_ms* (integer or null): The timestamp of its last record.
	- *open\_from* (integer or null): The first offset of its open transaction.
	- *coordinator\_epoch* (integer or null): The coordinator epoch of its last marker.

*PlannedLoad*
	- *broker* (integer): The node id.
	- *replicas\_before* (integer): The replicas that the broker holds without the plan.
	- *replicas\_after* (integer): The replicas that it holds with the plan.
	- *leaders\_before* (integer): The partitions whose preferred leader it is without the plan.
	- *leaders\_after* (integer): The same with the plan.

*PlannedPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *replicas* (list of integer): The brokers that should hold a replica. The first is the preferred leader.

*Plugin*
	- *broker* (integer): The node id of the broker.
	- *name* (string): The name of the plugin.
	- *version* (string): Its version.
	- *description* (string): What it does.
	- *path* (string): Its file on the broker.
	- *provides* (list of string): Its extension points, such as segment-store:s3.
	- *state* (ok|failing|hung): Whether a recent call has failed, or a call is past its deadline.
	- *calls* (integer): The calls since the broker started.
	- *failures* (integer): Those that failed.
	- *hung\_calls* (integer): The calls that are past their deadline and have not returned.
	- *last\_error* (string or null): The message of the latest failure.

*Problem*
	- *type* (string): Always about:blank. The field \`error\` tells problems apart.
	- *title* (string): The name of the HTTP status.
	- *status* (400 to 599): The HTTP status.
	- *detail* (string): What went wrong.
	- *error* (string): Kafka's name of the error, such as TOPIC\_ALREADY\_EXISTS.
	- *code* (\-32768 to 32767): Kafka's number of the error.
	- *hint* (string): What to try.

*ProducedRecord*
	- *partition* (integer): The partition of the record.
	- *offset* (integer or null): Its offset; null in a dry run.
	- *timestamp* (integer): Its timestamp in milliseconds since the epoch.

*PushedMetric*
	- *name* (string): The name of the metric.
	- *attributes* (string): What it is about, as partition=0,topic=orders. Empty for the whole client.
	- *kind* (gauge|counter): A counter is a total, which may start again when the client reconnects.
	- *value* (number): The latest value.

*QuorumMember*
	- *node* (integer): The node id.
	- *role* (leader|voter|observer): An observer copies the metadata log, but does not vote.
	- *lag* (integer or null): How many committed entries the node lacks.
	- *directory* (string): The id of the node's metadata log. A new disk has another one.
	- *last\_contact\_ms* (integer or null): When the node last answered the leader, by the leader's clock.

*Quota*
	- *entity* (QuotaEntity): Whose quota it is. It has only the parts that apply.
	- *quota* (producer\_byte\_rate|consumer\_byte\_rate|request\_percentage|controller\_mutation\_rate|connection\_creation\_rate): The name of the quota.
	- *value* (number): The limit on each broker.

*QuotaEntity*
	- *user* (string or null, optional): Null stands for the default user.
	- *client\_id* (string or null, optional): Null stands for the default client id.
	- *ip* (string or null, optional): Null stands for the default address.

*Reassignment*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *replicas* (list of integer): The old and the new replicas.
	- *adding* (list of integer): The new replicas. The reassignment ends when they are in sync.
	- *removing* (list of integer): The replicas that are removed then.
	- *in\_sync* (list of integer): The in-sync replicas.
	- *bytes* (integer or null): The size of the leader's local log.
	- *copied\_bytes* (integer or null): The size of the smallest new replica.

*Rebalance*
	- *began\_ms* (integer): When it began.
	- *ended\_ms* (integer or null): When it ended; null while it is in progress.
	- *generation* (integer): The generation or group epoch that it led to.
	- *members* (integer or null): The number of members afterwards.
	- *reason* (string): Why it began.

*Record*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *offset* (integer): The offset of the record.
	- *ts* (integer): The timestamp in milliseconds since the epoch, or -1 for none.
	- *tstype* (create|append): Whether the producer or the broker set the timestamp.
	- *leaderEpoch* (integer, optional): The epoch of the leader that appended the record.
	- *headers* (list of any value, optional): Pairs of \[name, value] in order, each in the form of a key.
	- *key* (any value): A string, null, or {"base64": "..."} for bytes that are not UTF-8.
	- *value* (any value): As the key. Null is a tombstone.
	- *decoded* (RecordDecoded, optional): With decode: what the decoders did.
	- *cut* (RecordCut, optional): Present only if cut\_bytes has shortened the record.

*RecordCut*
	- *key\_bytes* (integer or null): The size of the whole key, if it is cut.
	- *value\_bytes* (integer or null): The size of the whole value, if it is cut.
	- *header\_count* (integer or null): The number of all headers, if any is cut or left out.
	- *header\_bytes* (integer or null): The size of all headers, if any is cut or left out.

*RecordDecoded*
	- *key* (DecodeNote, optional): Present if the key has a decoder's format.
	- *value* (DecodeNote, optional): Present if the value has a decoder's format.

*Resource*
	- *broker* (integer): The node id.
	- *resource* (string): Its name, such as disk or connections. mq-explain(7) lists all.
	- *path* (string, optional): Of several disks, the one that runs out first. The figures are of that disk.
	- *unit* (bytes|count): The unit of its figures.
	- *used* (integer): How much is in use.
	- *limit* (integer or null): The limit that applies, if there is one.
	- *growth\_per\_second* (number or null): The growth, if it is steady.
	- *left\_ms* (integer or null): The time until the limit, if the samples support a forecast.
	- *severity* (problem|warning|info): The severity of its finding.
	- *holders* (list of ResourceHolder): The largest holders, the one to blame first.

*ResourceHolder*
	- *holder* (string): A topic, partition, group, client or address, in words. A \* stands for numbers.
	- *amount* (integer): How much it holds.

*SamplePoint*
	- *time\_ms* (integer): The start of the step.
	- *bytes\_in\_per\_second* (number): Bytes that leaders appended, as producers sent them.
	- *records\_in\_per\_second* (number): Records that leaders appended.
	- *bytes\_out\_per\_second* (number): Bytes that consumers read, as stored.
	- *produces\_per\_second* (number): Produce requests.
	- *fetches\_per\_second* (number): Fetch requests of consumers.
	- *produce\_p50\_ms* (number or null): The median time of a Produce request. Null without requests.
	- *produce\_p99\_ms* (number or null): Its 99th percentile.
	- *fetch\_p50\_ms* (number or null): The median time of a Fetch request, including its wait for records.
	- *fetch\_p99\_ms* (number or null): Its 99th percentile.
	- *free\_bytes* (integer): The free space of the disk that has the least.

*Segment*
	- *start\_offset* (integer): The first offset. It may be below the log start.
	- *end\_offset* (integer): The offset after the last one.
	- *bytes* (integer): The size, as stored.
	- *place* (local|remote|both): On the leader's disk, in tiered storage, or in both.
	- *file* (string or null): The local file, below its log directory.
	- *active* (boolean): Whether appends go to this segment.
	- *compacted* (boolean): Whether compaction has passed over it.
	- *damaged* (boolean): Whether the leader has found damage in it that is not repaired.
	- *first\_append\_ms* (integer or null): When the leader began to write it.
	- *max\_timestamp\_ms* (integer or null): The largest timestamp of its records.
	- *expires\_ms* (integer or null): When it will be older than retention.ms.
	- *deleted\_next* (records|local\_copy or null): What retention deletes of it next, if anything.

*Setting*
	- *key* (string): The name of the setting.
	- *value* (string or null): The value; null if it is secret.
	- *source* (dynamic topic|dynamic group|dynamic broker|dynamic default broker|static broker|default): Where the value comes from.
	- *overridden* (boolean): Whether the value is set on this resource, so that it can be unset here.
	- *default* (string or null): The built-in default.
	- *type* (boolean|integer|number|string|list): The type that the value's text stands for.
	- *allowed* (string or null): The allowed values, in words.
	- *read\_only* (boolean): Whether a change needs the node's configuration and a restart.
	- *secret* (boolean): Whether the value is shown to nobody.
	- *documentation* (string): What the setting does.
	- *layers* (list of SettingLayer): The values that apply, the strongest first.

*SettingLayer*
	- *key* (string): The name of the setting in this layer.
	- *value* (string or null): The value; null if it is secret.
	- *source* (dynamic topic|dynamic group|dynamic broker|dynamic default broker|static broker|default): Where the value comes from.
	- *where* (string or null): The file and line, variable or flag of a static value. Needs DescribeConfigs on the cluster.

*ShareLock*
	- *topic* (string): The topic.
	- *partition* (integer): The partition.
	- *first\_offset* (integer): The first record of the range.
	- *last\_offset* (integer): Its last record.
	- *state* (acquired|available|archiving): Held by a member, waiting for the next attempt, or waiting for its dead letter.
	- *delivery\_count* (integer): The attempts so far, with the running one.
	- *member* (string): The member that holds the lock, or empty.
	- *client\_id* (string): Its client id.
	- *host* (string): Its address.
	- *held\_ms* (integer): For how long it has held the lock, with renewals.
	- *open\_ms* (integer): The time since this leader first delivered or loaded the records.
	- *due\_ms* (integer or null): The time until the lock or the back-off ends.
	- *dead\_letter\_problem* (string, optional): Why the last attempt to write the dead letters failed, or empty.

*Silence*
	- *cause* (string): The id of the cause that is left out.
	- *subject* (Subject): What it is left out for.
	- *set\_ms* (integer): When the silence was set.
	- *until\_ms* (integer): When it ends.
	- *principal* (string): Who has set it. Empty without Describe on the cluster.

*StoppedPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *first* (integer or null): The first offset that the source has lost, or that the copy lacks.
	- *end* (integer or null): The offset after the last such one.

*Subject*
	- *kind* (cluster|broker|topic|group|client): The kind of the subject.
	- *name* (string): Its name or id; empty for the cluster.

*Subscription*
	- *subscription* (string): The name of the subscription.
	- *settings* (map of string): The settings metrics, interval.ms and match of mq-telemetry(7).

*TierObject*
	- *key* (string): The key, relative to the URL of the store.
	- *start* (integer or null): The first offset in the object.
	- *end* (integer or null): The offset after its last one.
	- *bytes* (integer): Its size, or the bytes that this request verified.
	- *max\_time\_ms* (integer or null): The timestamp of its newest record.

*TieredPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *leader* (integer or null): The broker that leads.
	- *start* (integer): The first offset in the store.
	- *tiered\_end* (integer): The offset after the last one in the store.
	- *local\_start* (integer or null): The first offset on the leader's disk; null if no leader answered.
	- *end* (integer or null): The end of the leader's log.
	- *tiered\_bytes* (integer): The bytes in the store.
	- *local\_bytes* (integer or null): The bytes on the leader's disk.
	- *lag\_bytes* (integer or null): The bytes of sealed segments that wait for their upload.
	- *state* (string): What the leader does, such as failing or recalled; offline without a leader.
	- *problem* (string or null): Why uploads or reads fail.

*TimelineChange*
	- *time\_ms* (integer): When the first broker recorded it.
	- *kind* (leader-moved|leader-lost|unclean-election|isr-shrunk|isr-expanded): What changed.
	- *broker* (integer or null): The new leader, or the broker that left or joined the ISR.
	- *previous\_leader* (integer or null): The leader before a change of the leader.
	- *reason* (string or null): Why: died, unresponsive, stalled, stopped, restarted, lagging, withdrawn, reassigned, drained, preferred, moved, election or was-offline.
	- *summary* (string): The change and its reason in one sentence.
	- *partition\_count* (integer): The number of partitions that changed in this way, of \`topic\` if it is set.
	- *topics* (list of EventTopic): What it is about. With the argument \`topic\` only that topic; otherwise at most 100 partitions.

*Topic*
	- *name* (string): The name of the topic.
	- *id* (string): The id. A topic that is created again gets another one.
	- *internal* (boolean): Whether the topic holds the state of groups or transactions.
	- *partitions* (integer): The number of partitions.
	- *replication\_factor* (integer): The number of replicas of the first partition.
	- *offline\_partitions* (integer): The partitions without a leader.
	- *under\_replicated\_partitions* (integer): The partitions that have a leader and a replica out of sync.
	- *under\_min\_isr\_partitions* (integer): Those of them that reject acks=all.
	- *records* (integer or null): The end offsets minus the start offsets, so compacted records and transaction markers count. Null if a leader did not report its offsets.
	- *bytes* (integer or null): The size of the leaders' local logs. Needs Describe on the cluster.
	- *tiered\_bytes* (integer or null): The size in tiered storage. Needs Describe on the cluster.
	- *lag* (integer or null, optional): On request: the largest lag of a group on this topic, in records. Null if the lag of any group is unknown.
	- *lag\_group* (string or null, optional): The group with that lag. Only groups with Describe count.
	- *cleanup\_policy* (string or null): The setting cleanup.policy. It and the next three need DescribeConfigs.
	- *retention\_ms* (integer or null): The setting retention.ms; -1 is forever.
	- *min\_insync\_replicas* (integer or null): How many replicas must be in sync for acks=all.
	- *tiered* (boolean or null): The setting remote.storage.enable.

*TopicGrowth*
	- *topic* (string): The name of the topic.
	- *bytes\_per\_second* (number): The growth of its replicas on this broker.

*Transaction*
	- *id* (string): The transactional id.
	- *state* (string): Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort.
	- *producer* (integer): The producer id.
	- *epoch* (integer): The producer epoch.
	- *timeout\_ms* (integer): The coordinator aborts a transaction that is open for longer.
	- *started\_ms* (integer or null): When the latest transaction began.
	- *coordinator* (integer): The broker that coordinates it.
	- *partitions* (list of TransactionPartition): The partitions of the transaction that is open or ending.

*TransactionPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.

*UnelectedPartition*
	- *topic* (string): The name of the topic.
	- *partition* (integer): The number of the partition.
	- *error* (string): Kafka's name of the error.
	- *message* (string): Why no leader was elected.

*UnhealthyPartition*
	- *name* (string): The topic and the partition, as in orders-3.
	- *detail* (string): Its replicas, and why it has no leader.

*User*
	- *user* (string): The name of the user.
	- *credentials* (list of Credential): One for each mechanism.

# SEE ALSO

*mq*(1), *mq-security*(7), *mq.toml*(5)
