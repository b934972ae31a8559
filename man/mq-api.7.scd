mq-api(7)

# NAME

mq-api - the JSON API over HTTP, and the console

# TURNING IT ON

With *http.api.enable=true*, a broker serves the API and the console on *http.listen*. Any broker answers for the whole cluster. A node that is only a controller serves neither.

'mq serve --dev' and a new install of the package turn it on at 127.0.0.1:9644. If that port is taken, --dev picks a free one and prints it, and the package leaves the API off. An upgrade never turns it on.

```
mq serve --http-listen 127.0.0.1:9644 --set http.api.enable=true
```

The console is at http://127.0.0.1:9644/console/, and /openapi.json describes the routes in OpenAPI 3.1. /livez, /readyz and /metrics never need a login.

# REQUESTS

POST, PUT and PATCH take their arguments as a JSON object with the Content-Type application/json. GET and DELETE take them in the query, where a list repeats its parameter. An unknown or repeated argument is an error.

```
api=http://127.0.0.1:9644
curl -s $api/topics --json '{"name": "orders", "partitions": 3}' | jq -r .name     #=> orders
curl -s $api/topics/orders/records --json '{"key": "k", "value": "hello", "partition": 0}' | jq .offset     #=> 0
```

A name in a path is percent-encoded. Clients remove the segments . and .. from a path, so such a name goes into the query, and - takes its place: /groups/-?group=..

Times end in \_ms and count from the epoch. What is unknown is null. Later versions may add fields to a result.

## Paging

A list returns *items*, their *total* on all pages, and *next*. Pass *next* as *after* to get the following page. It is null on the last page.

```
curl -s $api/topics --json '{"name": "returns"}' > /dev/null
next=$(curl -s "$api/topics?limit=1" | jq -r .next)
curl -s "$api/topics?limit=1&after=$next" | jq -r '.items[0].name'     #=> returns
```

## Dry runs

Every route that changes something takes *dry\_run*, in the query or in the body. It makes the checks of the real request, shows the effect with status 200, and changes nothing.

```
curl -s -X DELETE "$api/topics/orders?dry_run=true" | jq .dry_run     #=> true
```

## Errors

A failure is a problem in the form of RFC 9457. *error* is Kafka's name for it, *detail* says what went wrong, and *hint* says what to try.

```
curl -s $api/topics --json '{"name": "orders"}' | jq -r .error     #=> TOPIC_ALREADY_EXISTS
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
curl -sN -H 'Accept: text/event-stream' "$api/topics/orders/search?key=k" | grep -c '^event: end'     #=> 1
```

## Missing brokers

A result that joins the parts of several brokers names those that did not answer in *unavailable\_brokers*, and their fields are null. A fenced broker is not asked. Another one has 2 s, or 5 s for /health and /doctor. A change of topics, settings or replicas waits up to 2 s for the other brokers, so the next request sees it at any of them.

## Long operations

No request waits for data to move. Poll /reassignments after you start one, and /brokers/ID after a drain. Repeat a decommission or a recall until its result says that it is done; both keep no state. A verification or garbage collection of tiered storage takes one request for each step.

Only the CLI restores from tiered storage, compares replicas, lists the versions of Kafka's requests, and works on the files of a node.

# LOGINS

If any Kafka listener of the broker needs a login, so does the API, also on loopback. ACLs and the audit trail apply as on the Kafka port. GET /session shows who the caller is.

*Password* (curl -u USER)
	It is checked as on the first listener that has PLAIN or SCRAM.

*Token* (Authorization: Bearer TOKEN)
	It is checked as on the first listener that has OAUTHBEARER. A stream ends when its token expires.

*Client certificate*
	Set *http.tls=true* and *http.ssl.client.auth*. A certificate is a login if an SSL listener takes it as one too. *ssl.principal.mapping.rules* give the user name.

If a SASL\_SSL listener requires a certificate besides the password or token, the API accepts its secrets only with *http.ssl.client.auth=required*. A broker whose listeners all need a login also refuses anonymous requests that other brokers forward.

The settings that 'mq security init' writes have three lines for the API with TLS. Remove their comment marks.

# BEYOND LOOPBACK

A broker refuses to start if its API would listen beyond loopback without logins, or without *http.tls*. If a proxy or the network protects the port, set *http.api.allow.insecure=true*.

A request gets 403 if its Host header is foreign, or if its Origin header differs from the Host. That keeps the pages of other sites from using the API through a browser. IP addresses, localhost and the hosts of the broker's listeners are not foreign. Add other names to *http.api.allowed.hosts*. If a proxy changes the Host header, add its own address to *http.api.allowed.origins*.

# LIMITS

- The URL and the headers together may have 64 KiB.
- A body may have 8 MiB (*http.api.request.max.bytes*), 32 levels and 200,000 values. It must arrive within 10 s (*http.api.request.read.timeout.ms*).
- A broker serves 128 requests at a time, of which 64 may be streams. It answers further ones with 429.
- A request may take 30 s, and a stream 24 hours. A stream ends when its client has read nothing for a minute.
- A search stops in a partition, with an error, at a record that is too large for its patterns. A pattern of 250 instructions may test 1 MiB, and one of up to 64 any size.

# ROUTES
