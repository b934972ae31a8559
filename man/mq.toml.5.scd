mq.toml(5)

# NAME

mq.toml - configuration of mq serve

# DESCRIPTION

*mq serve --config FILE* reads settings from a TOML file or from Kafka's server.properties. The file may be UTF-8 or
UTF-16, with any line endings. *mq config lint FILE* checks a file without starting a node.

Names are Kafka's where Kafka has the setting. In TOML, write them as dotted keys (*log.retention.ms = 3600000*), as
tables or in quotes. An unknown key or an invalid value stops the start.

Each of these sources overrides the ones before it: the default, the file, the environment
(*MQ\_CFG\_NUM\_PARTITIONS=3*), the command line (*--set num.partitions=3*), a live value for all brokers, and a live
value for one broker. If one source gives a setting in two units, the finer unit wins. *mq config explain* shows each
value and its source. Settings marked live can be changed while the broker runs.

# UNITS

A plain number has the unit in the setting's name. In files, in the environment and on the command line, a duration
may have the unit ms, s, m, h, d or w, and a size the unit B, k, M, G or T. Units are read in any case, and k, kB and
KiB all mean 1024 bytes. TOML needs quotes: *log.retention.ms = "7d"*. Values are stored and shown as plain numbers.
Admin clients must send plain numbers, as they must with Kafka.

# THE SOURCE OF A LINK

A link copies another cluster; see *mq-migration*(7). Each broker needs a table with the source's address and login:

```
[link.old]
bootstrap.servers = "kafka1.example.org:9093,kafka2.example.org:9093"
security.protocol = "sasl_ssl"
ssl.ca.location = "/etc/mq/kafka-ca.pem"
sasl.mechanism = "SCRAM-SHA-512"
sasl.username = "mq-link"
sasl.password = "secret"
```

The link's name, here old, has lower-case letters, digits and hyphens. Only bootstrap.servers is required. The keys
mean what they mean for the commands (*mq-security*(7)):

- client.id, by default mq-link-NAME.
- security.protocol: plaintext (default), ssl, sasl\_plaintext or sasl\_ssl.
- sasl.mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 with sasl.username and sasl.password, or OAUTHBEARER.
- For OAUTHBEARER, after the prefix sasl.oauthbearer: token, token.file, or token.endpoint.url with client.id,
  client.secret, scope and token.endpoint.ca.location; and extensions.
- To trust the source: ssl.ca.location (PEM, or PKCS12 with ssl.truststore.password) or ssl.ca.pem; by default the
  system's authorities. Also ssl.crl.location, ssl.endpoint.identification.algorithm and
  enable.ssl.certificate.verification.
- For a client certificate: ssl.keystore.location and ssl.keystore.password, or ssl.certificate.location and
  ssl.key.location (or .pem for the text itself), and ssl.key.password.
- ssl.enabled.protocols, ssl.cipher.suites, ssl.curves.list and ssl.sigalgs.list.

In a server.properties, in --set and in the chart's config, a key is link.old.sasl.username. A variable such as
MQ\_CFG\_LINK\_OLD\_SASL\_PASSWORD keeps a secret out of the file; the chart's env can take it from a Secret.

A change of the table needs a restart. Each new connection reads the certificates and the token file again. No request
shows or changes a table, and the cluster's metadata does not contain it.

# KAFKA'S VARIABLES

With *mq serve --kafka-env*, the variables KAFKA\_NAME and KAFKA\_CFG\_NAME of Kafka's container images are read as
lines of a server.properties. In NAME, one underscore stands for a dot, two for an underscore and three for a hyphen.
They override the file, and MQ\_CFG\_NAME overrides them. Those without effect are listed at the start. Without the
flag, all are ignored, and a warning lists those that name a setting. One that would secure a broker stops the start.

If nothing sets listeners, the node listens on each port of KAFKA\_ADVERTISED\_LISTENERS: on all interfaces in the image,
and on 127.0.0.1 elsewhere. CLUSTER\_ID is cluster.id; a value that is no UUID is ignored with a warning.

The KAFKA\_SSL variables that end with FILENAME or CREDENTIALS name files in /etc/kafka/secrets, and
KAFKA\_TLS\_CLIENT\_AUTH is ssl.client.auth. An empty variable for a number, a switch or security counts as unset.

# SERVER.PROPERTIES

A file is read as Java properties if it is not a valid mq.toml and its name ends in .properties. A file with another
name, except one that ends in .toml, is recognized by Kafka's keys. It may also contain any setting of this page.
Settings that it does not contain get mq's defaults; for example, auto.create.topics.enable is false.

- process.roles is roles, and broker.id is node.id.
- One directory in log.dirs or log.dir is data.dir. With several, metadata.log.dir is. mq does not read Kafka's data.
- controller.quorum.voters is controllers. controller.quorum.bootstrap.servers is accepted if it lists only this node.
- The first listener in controller.listener.names is peer.listen. A node without such a listener uses port 9093 of the host
  that its inter-broker listener advertises, unless peer.listen is set. If a controller or a listener has that port, it
  uses its client port plus 1000. The other listeners are for clients.
- With voters, a listener without an advertised host advertises that of the node's voter, or else the machine's name.
- The only voter opens no peer port if it has a secure listener and no certificates for peers.
- The PLAIN users of a sasl.jaas.config are created at the start; see *mq-testing*(7).
- Keys that have no meaning in mq are ignored and listed once at the start.
- A controller listener with SSL means peer.tls=require, and its TLS settings apply to peer.listen.
- A key that configures security or an access policy that mq does not have stops the start. Keys and certificates must
  be PEM or PKCS12. See *mq-security*(7).

# THIS NODE

*roles*
	Roles of this process. A broker serves clients, and a controller stores the cluster metadata. A node
	that is only a controller has no client listeners and no partitions.

	Allowed: a list of broker, controller. Default: broker,controller.

*node.id*
	ID of this node, unique in the cluster. A data directory belongs to one node ID permanently.

	Allowed: a whole number, at least 0. Default: 1.

*cluster.name*
	Name that this node's console shows on every screen, such as production. Without it, the console
	shows the cluster ID.

	Allowed: text, at most 100 bytes. Default: empty.

*cluster.id*
	ID that a new cluster takes: 16 bytes in URL-safe base64. Give all controllers the same. An existing
	cluster keeps its ID, and the node warns if this one differs. Empty: a random ID, which is safer
	outside of tests, because nodes and tiered storage tell clusters apart by their IDs.

	Allowed: text. Default: empty.

*broker.rack*
	Rack or zone of this broker. Replicas are spread over racks, and consumers can fetch from a replica
	in their own rack.

	Allowed: text, at most 255 bytes. Default: empty.

*data.dir*
	Directory for the metadata, and without log.dirs for the partition logs too. The node locks it while
	it runs. If only log.dirs is set, this is its entry that has the metadata, or else its first one.

	Allowed: text that is not empty. Default: ./mq-data.

*log.dirs*
	Directories for partition logs, one on each disk. A disk is known by its ID, so their order and
	their paths may change. Empty: data.dir.

	Allowed: a list. Default: empty.

*metadata.log.dir*
	The default of data.dir if log.dirs is set and none of its entries has the metadata.

	Allowed: text. Default: empty.

*cordoned.log.dirs*
	Absolute paths of the log directories that take no new replicas. With \*, new partitions avoid this
	broker.

	Allowed: a list. Default: empty. Live.

*log.dir.failure.timeout.ms*
	With several disks: a disk fails if one call takes this long. The node exits if it cannot tell a
	controller of a failed disk within this time. At least 1000 applies.

	Allowed: a number of milliseconds, at least 1000. Default: 30000.

*log.dir.refill.delay.ms*
	How long after the failure of a disk its replicas are copied from their leaders to the other disks.

	Allowed: a number of milliseconds, at least 0. Default: 600000. Live.

*replica.alter.log.dirs.io.max.bytes.per.second*
	Bytes per second that this broker copies between its disks. 0 counts as 1.

	Allowed: a number of bytes, at least 1. Default: 9223372036854775807. Live.

*shards*
	Number of threads that serve connections and partitions. 0: one for each CPU that the affinity mask
	and the cgroup quota allow, or fewer under a low memory or file descriptor limit.

	Allowed: a whole number from 0 to 256. Default: 0.

*shutdown.timeout.ms*
	Time allowed after SIGTERM for finishing requests and flushing logs. After it the process exits, and
	the next start runs recovery. A second SIGTERM exits immediately.

	Allowed: a number of milliseconds, at least 0. Default: 30000.

*logging.level*
	Lowest severity that is logged to standard error. While the node runs, change it through the logger
	root (kafka-configs --entity-type broker-loggers).

	Allowed: one of debug, info, warning, error. Default: info.

*logging.format*
	Format of log lines. auto: text on a terminal, structured fields in the systemd journal, JSON
	otherwise.

	Allowed: one of auto, text, json. Default: auto.

# ADDRESSES

*listeners*
	Addresses on which the broker accepts clients, as \[NAME=]HOST:PORT. Port 0 selects any free port.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: 127.0.0.1:9092.

*advertised.listeners*
	Addresses that clients are told to connect to, matched with listeners by NAME. A listener without
	one advertises the address that the client connected to. Wildcard addresses are refused.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: empty.

*peer.listen*
	Address on which this node accepts the other nodes of the cluster.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: 127.0.0.1:9093.

*peer.advertise*
	Address at which the other nodes reach this one. Empty: its address in controllers, or else
	peer.listen.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: empty.

*http.listen*
	Address that serves /livez, /readyz and /metrics. Empty: HTTP is off. Use an internal address, or
	set http.metrics.login.required. http.api.enable adds the JSON API and the console.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: empty.

*controllers*
	Nodes with the controller role, as ID@HOST:PORT with their peer.listen addresses. Empty: this node
	runs alone.

	Allowed: a list of ID@HOST:PORT, an IPv6 host in brackets. Default: empty.

# CONNECTIONS AND REQUESTS

*socket.request.max.bytes*
	Maximum size of a request. The broker closes a connection that sends a larger one.

	Allowed: a number of bytes, at least 1024. Default: 104857600.

*queued.max.request.bytes*
	Memory for the requests and responses of all connections, divided among the shards (at least 256 KiB
	each). While it is used up, the broker stops reading large requests. Requests that exceed a shard's
	share use one extra allowance: half of this value or socket.request.max.bytes, whichever is larger.
	The default is lowered to a quarter of a cgroup memory limit.

	Allowed: a number of bytes, at least 1048576. Default: 268435456.

*request.read.timeout.ms*
	Time in which a request must arrive completely, counted from its first byte. After it the broker
	closes the connection.

	Allowed: a number of milliseconds, at least 100. Default: 30000.

*max.connections*
	Maximum number of open client connections. 0 refuses every new connection, including one that would
	raise the limit again.

	Allowed: a whole number, at least 0. Default: 2147483647. Live.

*max.connections.per.ip*
	Maximum number of open client connections from one IP address. 0 refuses every new connection.

	Allowed: a whole number, at least 0. Default: 2147483647. Live.

*connections.max.idle.ms*
	The broker closes a connection that has been idle for this long. -1 or any other negative value:
	never.

	Allowed: a number of milliseconds, at least -1. Default: 600000.

*fetch.max.bytes*
	Maximum size of the records in one Fetch response, whatever the consumer requests. The first batch
	is returned even if it is larger.

	Allowed: a number of bytes, at least 1024. Default: 57671680.

*fetch.lz4.clients*
	Further consumers that can decode lz4, as prefixes of their client id or software name, or \* for
	all. The broker knows that Java, librdkafka, franz-go and sarama can. For other clients it
	decompresses lz4 batches, which costs CPU time and network traffic.

	Allowed: a list. Default: empty. Live.

*fetch.plain.clients*
	Consumers that get lz4 batches decompressed although the broker knows their software, as prefixes of
	their client id or software name, or \* for all. It overrides fetch.lz4.clients and applies to stored
	records too. Name a Java application here if it lacks the lz4-java jar.

	Allowed: a list. Default: empty. Live.

*max.incremental.fetch.session.cache.slots*
	Maximum number of incremental fetch sessions. A consumer without a session lists all its partitions
	in every request.

	Allowed: a whole number, at least 0. Default: 1000.

*max.request.partition.size.limit*
	Maximum number of partitions in one DescribeTopicPartitions response. Clients request the rest page
	by page.

	Allowed: a whole number, at least 1. Default: 2000.

# THE HTTP API AND THE CONSOLE

*http.api.enable*
	Whether http.listen also serves the JSON API and the console. If any listener needs a login, so does
	the API.

	Allowed: true or false. Default: false.

*http.api.allow.insecure*
	Whether the API may listen beyond loopback although it needs no login, or although http.tls is
	false. Set it only if a proxy or the network protects the port.

	Allowed: true or false. Default: false.

*http.metrics.login.required*
	Whether /metrics and /readyz?verbose need a login as the API does, and Describe on the cluster. On a
	node that is only a controller, they need a client certificate. /livez and /readyz stay open.

	Allowed: true or false. Default: false.

*http.api.allowed.hosts*
	Host names under which clients may reach the API, without ports. IP addresses, localhost and the
	hosts of http.listen, listeners and advertised.listeners are always allowed. Any other Host header
	gets 403.

	Allowed: a list. Default: empty.

*http.api.allowed.origins*
	Origins under which a proxy serves the console, as in https://mq.example.org. It is needed only if
	the proxy changes the Host header. Any other foreign Origin header gets 403.

	Allowed: a list. Default: empty.

*http.api.request.max.bytes*
	Maximum size of the body of an API request. All bodies together may take four times this size.

	Allowed: a number of bytes from 1024 to 134217728. Default: 8388608.

*http.api.request.read.timeout.ms*
	Time in which the body of an API request must arrive completely. After it the client gets 408.

	Allowed: a number of milliseconds, at least 100. Default: 10000.

# SECURITY OF PORTS

*listener.security.protocol.map*
	Security protocol of each client listener. Once any security setting is given, a listener that is
	named after a protocol uses that protocol unless it is listed here. To give a TLS or SASL setting
	for one listener, put listener.name.NAME. before it.

	Allowed: a list of NAME:PROTOCOL, where PROTOCOL is one of PLAINTEXT, SSL, SASL\_PLAINTEXT, SASL\_SSL.
	Default: empty.

*peer.tls*
	Mutual TLS between nodes. require: TLS only. accept and call are the steps of a rolling migration:
	both accept plaintext and TLS, accept connects in plaintext, and call connects with TLS. To give a
	TLS setting for this port, put peer. before it, as in peer.ssl.truststore.location. Peers need an
	authority that issues no client certificates.

	Allowed: one of off, accept, call, require. Default: off.

*http.tls*
	Whether http.listen serves HTTPS. To give a TLS setting for this port, put http. before it, as in
	http.ssl.keystore.location.

	Allowed: true or false. Default: false.

*ssl.reload.interval.ms*
	Interval at which key and certificate files are checked for changes. New connections use the new
	files.

	Allowed: a number of milliseconds, at least 100. Default: 2000.

*connection.authentication.timeout.ms*
	Time in which a new connection must complete its TLS handshake and its SASL login.

	Allowed: a number of milliseconds, at least 100. Default: 10000.

*connection.failed.authentication.delay.ms*
	Time by which the response to a failed login is delayed.

	Allowed: a number of milliseconds, at least 0. Default: 100.

# TLS

*ssl.keystore.type*
	The content of the keystore tells whether it is PEM or PKCS12. For a true JKS file, the node prints
	the command that converts it.

	Allowed: one of PEM, PKCS12, JKS. Default: PEM.

*ssl.keystore.location*
	PEM or PKCS12 file with the private key and the certificate chain of this node. It is reloaded when
	it changes.

	Allowed: text. Default: empty.

*ssl.keystore.password*
	Password of a PKCS12 keystore.

	Allowed: text, which is never shown. Default: empty.

*ssl.key.location*
	File with the private key, if ssl.keystore.location has only the certificates. It is reloaded when
	it changes.

	Allowed: text. Default: empty.

*ssl.keystore.key*
	Private key as PEM text, instead of ssl.keystore.location.

	Allowed: text, which is never shown. Default: empty.

*ssl.keystore.certificate.chain*
	Certificate chain for ssl.keystore.key as PEM text, with this node's certificate first.

	Allowed: text, which is never shown. Default: empty.

*ssl.key.password*
	Password of the private key, if it is encrypted.

	Allowed: text, which is never shown. Default: empty.

*ssl.truststore.type*
	The content of the truststore tells its format.

	Allowed: one of PEM, PKCS12, JKS. Default: PEM.

*ssl.truststore.location*
	PEM or PKCS12 file with the authorities whose client certificates are accepted. It is reloaded when
	it changes.

	Allowed: text. Default: empty.

*ssl.truststore.password*
	Password of a PKCS12 truststore.

	Allowed: text, which is never shown. Default: empty.

*ssl.truststore.certificates*
	The authorities as PEM text, instead of ssl.truststore.location.

	Allowed: text, which is never shown. Default: empty.

*ssl.enabled.protocols*
	Accepted versions of TLS.

	Allowed: a list of TLSv1.2, TLSv1.3. Default: TLSv1.2,TLSv1.3.

*ssl.cipher.suites*
	Accepted cipher suites by their IANA names, the preferred one first. Empty: AES-GCM and
	ChaCha20-Poly1305 with forward secrecy.

	Allowed: a list. Default: empty.

*ssl.client.auth*
	Whether clients must present a certificate. On a SASL\_SSL listener and on http.listen, it applies
	only with that port's prefix.

	Allowed: one of none, requested, required. Default: none.

*ssl.principal.mapping.rules*
	Rules that turn the subject of a client certificate into a user name, as
	RULE:PATTERN/REPLACEMENT/\[L|U] or DEFAULT (the whole subject), separated by commas. The first rule
	whose pattern matches the whole subject applies. If none matches, the client is refused.

	Allowed: text. Default: DEFAULT.

# SASL

*sasl.enabled.mechanisms*
	Mechanisms with which clients can log in. PLAIN checks the password against the user's SCRAM
	credentials.

	Allowed: a list of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER. Default:
	SCRAM-SHA-256,SCRAM-SHA-512.

*sasl.server.max.receive.size*
	Maximum size in bytes of a request before the login.

	Allowed: a whole number, at least 1024. Default: 65536.

*connections.max.reauth.ms*
	Time after which a client must log in again on the same connection. 0: a login with a password does
	not expire. With the prefix listener.name.NAME.MECHANISM., it applies to one mechanism.

	Allowed: a number of milliseconds, at least 0. Default: 0.

*sasl.authenticator.plugin*
	Name of the plugin that checks PLAIN passwords and OAUTHBEARER tokens. Empty: the node checks them.

	Allowed: text. Default: empty.

*sasl.oauthbearer.jwks.endpoint.url*
	URL (https, http or file) of the key set that verifies OAUTHBEARER tokens.

	Allowed: text. Default: empty.

*sasl.oauthbearer.jwks.endpoint.ca.location*
	PEM file with the authorities that verify the host of the key set. Empty: the system's authorities.

	Allowed: text. Default: empty.

*sasl.oauthbearer.jwks.endpoint.refresh.ms*
	Interval at which the key set is fetched again.

	Allowed: a number of milliseconds, at least 100. Default: 3600000.

*sasl.oauthbearer.expected.issuer*
	Value that the iss claim of a token must have. Required for OAUTHBEARER.

	Allowed: text. Default: empty.

*sasl.oauthbearer.expected.audience*
	The aud claim of a token must contain one of these values. Required for OAUTHBEARER.

	Allowed: a list. Default: empty.

*sasl.oauthbearer.allow.unverified.issuer*
	Whether sasl.oauthbearer.expected.issuer may be empty, so that the iss claim is not checked.

	Allowed: true or false. Default: false.

*sasl.oauthbearer.allow.unverified.audience*
	Whether sasl.oauthbearer.expected.audience may be empty, so that the aud claim is not checked.
	Tokens that the provider issues for other services can then log in too.

	Allowed: true or false. Default: false.

*sasl.oauthbearer.sub.claim.name*
	Claim of a token that contains the user name.

	Allowed: text that is not empty. Default: sub.

*sasl.oauthbearer.clock.skew.seconds*
	Allowed difference between the clocks of the token's issuer and of this node.

	Allowed: a number of seconds, at least 0. Default: 30.

# USERS, ACLS AND QUOTAS

*bootstrap.admin.file*
	File that contains USER:PASSWORD of the first user, who is created once per cluster. If the file
	does not exist, the active controller generates a password and writes the file. List the user in
	super.users.

	Allowed: text. Default: empty.

*authorizer.class.name*
	StandardAuthorizer, with or without the package org.apache.kafka.metadata.authorizer, turns ACLs on.
	Empty: every client may do everything.

	Allowed: text. Default: empty.

*super.users*
	Principals that may do everything, whatever the ACLs say. Use the same value on every node.

	Allowed: principals separated by semicolons, as in User:ann;User:bob. Default: empty.

*allow.everyone.if.no.acl.found*
	Whether every client may use a resource that no ACL matches.

	Allowed: true or false. Default: false.

*quota.window.num*
	Number of samples over which the rates of client quotas are measured.

	Allowed: a whole number from 1 to 3600. Default: 11.

*quota.window.size.seconds*
	Length of one sample of a client quota.

	Allowed: a number of seconds from 1 to 86400. Default: 1.

*controller.quota.window.num*
	Number of samples whose controller\_mutation\_rate a client may use in one burst.

	Allowed: a whole number from 1 to 3600. Default: 11.

*controller.quota.window.size.seconds*
	Length of one sample of controller\_mutation\_rate.

	Allowed: a number of seconds from 1 to 86400. Default: 1.

*max.connection.creation.rate*
	Maximum number of new client connections per second. Above it, the broker accepts them more slowly.

	Allowed: a whole number, at least 0. Default: 2147483647. Live.

# TOPICS

*auto.create.topics.enable*
	Whether the broker creates a topic when a client requests its metadata.

	Allowed: true or false. Default: false.

*apply.files*
	Files that declare topics, users, ACLs and quotas, as mq-declarations(7) describes. At each start,
	the broker creates what is missing before it reports ready. It changes nothing that exists.

	Allowed: a list. Default: empty.

*apply.topics*
	Topics that the broker creates at its start if they are missing:
	NAME:PARTITIONS:REPLICAS\[:CLEANUP.POLICY], separated by commas. With --kafka-env,
	KAFKA\_CREATE\_TOPICS sets it.

	Allowed: text. Default: empty.

*delete.topic.enable*
	Whether topics can be deleted.

	Allowed: true or false. Default: true.

*num.partitions*
	Number of partitions of a topic that is created without a partition count.

	Allowed: a whole number, at least 1. Default: 1.

*default.replication.factor*
	Replication factor of a topic that is created without one. If this is not set, the factor is the
	number of registered brokers, at most 3.

	Allowed: a whole number from 1 to 32767. Default: 1.

*max.partitions*
	Maximum number of replicas on this broker. Requests that would create more are refused, which
	protects the broker's memory.

	Allowed: a whole number, at least 1. Default: 100000.

# THE LOG

*log.retention.check.interval.ms*
	Interval at which the broker looks for segments that retention allows it to delete.

	Allowed: a number of milliseconds, at least 1. Default: 300000.

*log.cleanup.paused*
	Whether retention and compaction are paused, except in internal topics. It also pauses
	retention.disk.trim. A rebuilt quorum sets it for all brokers, because it may have lost changes of
	their settings.

	Allowed: true or false. Default: false. Live.

*log.flush.offset.checkpoint.interval.ms*
	Interval at which the recovery point of each log is stored. After a crash, recovery reads the log
	from that point.

	Allowed: a number of milliseconds, at least 0. Default: 5000.

*num.recovery.threads.per.data.dir*
	Number of threads that recover logs after a crash, and that scrub and delete segments. Values above
	64 count as 64.

	Allowed: a whole number from 1 to 64. Default: 2.

*log.sync.threads*
	Maximum number of disk syncs that run in parallel.

	Allowed: a whole number from 1 to 64. Default: 4.

*log.journal.bytes*
	Maximum size of the journal, which makes the appends of all partitions durable with one synced
	write. It grows on demand, to at most 5% of the file system. Values below 65536 count as 65536. 0
	turns the journal off, so that each acknowledgement waits for a sync of its own partition.

	Allowed: a number of bytes, at least 0. Default: 1073741824.

*log.tail.bytes*
	Memory in which busy partitions collect their newest records, which the journal has made durable,
	before they are written to their segments in large pieces. Followers and consumers read them from
	there. Values below 65536 count as 65536. 0: each append is written to the page cache at once, as it
	always is on file systems other than ext4 and XFS.

	Allowed: a number of bytes, at least 0. Default: 50331648.

*log.open.files.max*
	Maximum number of data files that are kept open; others are opened on demand. It is lowered to a
	quarter of the file descriptor limit.

	Allowed: a whole number, at least 16. Default: 400.

*disk.free.min.bytes*
	The broker refuses producers while less disk space is free. Reads, deletions, consumer groups and
	the ends of transactions continue, and use the space below the limit. The smaller of this limit and
	disk.free.min.percent applies.

	Allowed: a number of bytes, at least 0. Default: 1073741824. Live.

*disk.free.min.percent*
	The same limit as disk.free.min.bytes, as a percentage of the file system's size. The smaller of the
	two applies.

	Allowed: a whole number from 0 to 99. Default: 5. Live.

*disk.reserve.bytes*
	Size of a reserve file. The broker deletes the file to be able to start on a full disk.

	Allowed: a number of bytes, at least 0. Default: 16777216.

*retention.disk.trim*
	Whether the broker deletes the oldest segments before their retention ends when it would otherwise
	refuse writes for lack of space. Each deletion is logged and counted.

	Allowed: true or false. Default: false. Live.

*log.scrub.bytes.per.second*
	Rate at which closed segments are reread and checked for corruption. 0: scrubbing is off.

	Allowed: a number of bytes, at least 0. Default: 8388608. Live.

*io.uring.enable*
	Whether small writes of the journal use io\_uring, which takes less CPU time than a thread. Where the
	system refuses io\_uring, as most containers do, mq uses the thread.

	Allowed: true or false. Default: true.

*producer.id.expiration.ms*
	A partition removes the state of an idempotent producer this long after the producer's last write to
	it.

	Allowed: a number of milliseconds, at least 1. Default: 86400000. Live.

*producer.id.expiration.check.interval.ms*
	Interval at which expired producer state is removed.

	Allowed: a number of milliseconds, at least 1. Default: 600000.

*metadata.log.max.record.bytes.between.snapshots*
	A controller writes a metadata snapshot after this many bytes of metadata records.

	Allowed: a number of bytes, at least 1. Default: 20971520.

# COMPACTION

*log.cleaner.enable*
	Whether topics with cleanup.policy=compact are compacted. If false, such topics keep growing.

	Allowed: true or false. Default: true.

*log.cleaner.threads*
	Number of partitions that are compacted in parallel, at most one per shard. 0: compaction is off.
	Values above 64 count as 64.

	Allowed: a whole number from 0 to 64. Default: 1. Live.

*log.cleaner.dedupe.buffer.size*
	Memory for the key maps of compaction, divided among log.cleaner.threads. Each key takes 24 bytes; a
	partition with more keys needs several passes. The default is lowered to an eighth of a cgroup
	memory limit.

	Allowed: a number of bytes, at least 1048576. Default: 134217728. Live.

*log.cleaner.io.buffer.load.factor*
	Maximum fill ratio of a key map (see log.cleaner.dedupe.buffer.size).

	Allowed: a number from 0 to 1. Default: 0.9. Live.

*log.cleaner.io.buffer.size*
	Memory for the reads and writes of compaction, divided among log.cleaner.threads. Each gets at least
	128 KiB, and more for a larger batch.

	Allowed: a number of bytes, at least 0. Default: 524288. Live.

*log.cleaner.io.max.bytes.per.second*
	Maximum rate of the reads and writes of compaction together.

	Allowed: a number, at least 0. Default: 1.7976931348623157E308. Live.

*log.cleaner.backoff.ms*
	Time that the cleaner waits when no partition needs compaction.

	Allowed: a number of milliseconds, at least 0. Default: 15000. Live.

# REPLICATION

*replica.lag.time.max.ms*
	A follower that has not caught up with its leader for this long leaves the ISR. Writes with acks=all
	then stop waiting for it.

	Allowed: a number of milliseconds, at least 100. Default: 10000.

*replica.fetch.wait.max.ms*
	Maximum time that a leader waits for new records before it sends a follower a new high watermark.
	Values outside the range count as the nearest bound.

	Allowed: a number of milliseconds from 1 to 30000. Default: 500.

*replica.fetch.response.max.bytes*
	Maximum size of the records in one response to a follower. The first batch is returned even if it is
	larger. Values outside the range count as the nearest bound.

	Allowed: a number of bytes from 1024 to 67108864. Default: 10485760.

*replica.fetch.backoff.ms*
	Time that a follower waits after its leader was unreachable or returned an error for a partition. 0
	counts as 1.

	Allowed: a number of milliseconds, at least 1. Default: 1000.

*leader.replication.throttled.rate*
	Bytes per second that this broker sends to throttled replicas. A replica is throttled while it is
	out of sync, if a reassignment adds it or leader.replication.throttled.replicas lists its leader. 0
	counts as 1.

	Allowed: a number of bytes, at least 1. Default: 9223372036854775807. Live.

*follower.replication.throttled.rate*
	Bytes per second that this broker fetches for throttled replicas. A replica is throttled while it is
	out of sync, if a reassignment adds it or follower.replication.throttled.replicas lists it. 0 counts
	as 1.

	Allowed: a number of bytes, at least 1. Default: 9223372036854775807. Live.

*replica.catchup.disk.percent*
	Share of disk time for replicas that are catching up, while producers wait for other replicas on
	this broker. The limit does not apply without waiting producers, nor to a replica that would fall
	further behind.

	Allowed: a whole number from 1 to 100. Default: 50. Live.

# TIERED STORAGE

*remote.log.storage.url*
	The store of tiered topics: s3://BUCKET/PREFIX, file:///DIR, or a URL that another plugin serves.
	Every node of the cluster needs the same value. Empty: tiered storage is off.

	Allowed: text, at most 1024 bytes. Default: empty.

*remote.log.manager.copy.max.bytes.per.second*
	Maximum rate of this broker's uploads to the store.

	Allowed: a number of bytes, at least 1. Default: 9223372036854775807. Live.

*remote.log.manager.fetch.max.bytes.per.second*
	Maximum rate of this broker's downloads from the store.

	Allowed: a number of bytes, at least 1. Default: 9223372036854775807. Live.

*remote.log.cache.bytes*
	Disk space in the data directory for downloaded records that consumers are reading.

	Allowed: a number of bytes, at least 1048576. Default: 1073741824. Live.

*remote.log.request.timeout.ms*
	How long a request to the store may go without progress, such as transferred bytes or a page of a
	listing. Each MiB of the request adds a second.

	Allowed: a number of milliseconds, at least 1. Default: 30000. Live.

*remote.list.offsets.request.timeout.ms*
	Time limit of a search by timestamp in the store, for clients that do not send one.

	Allowed: a number of milliseconds, at least 1. Default: 30000. Live.

*remote.log.manager.task.interval.ms*
	How often tiered partitions are checked for segments to upload and for retention.

	Allowed: a number of milliseconds, at least 1. Default: 1000. Live.

*remote.log.manager.task.retry.backoff.ms*
	Wait before a failed upload is tried again. It doubles with each further failure.

	Allowed: a number of milliseconds, at least 1. Default: 500. Live.

*remote.log.manager.task.retry.backoff.max.ms*
	Longest wait before a failed upload is tried again.

	Allowed: a number of milliseconds, at least 1. Default: 10000. Live.

*remote.log.sweep.interval.ms*
	How often a leader lists the objects of its partition to delete those that an interrupted upload
	left behind. It also does so when it becomes the leader and after a failed upload.

	Allowed: a number of milliseconds, at least 1. Default: 3600000. Live.

*remote.log.metadata.backup.interval.ms*
	How often the topics, settings, ACLs and group offsets are copied to the store, if they have
	changed. mq tier restore needs that copy.

	Allowed: a number of milliseconds, at least 1. Default: 10000. Live.

*remote.log.object.bytes*
	Maximum size of an object in the store. A larger segment is split between batches.

	Allowed: a number of bytes from 1 to 134217728. Default: 134217728. Live.

*remote.log.chunk.bytes*
	Size of the parts in which a new object is later downloaded and cached.

	Allowed: a number of bytes from 1 to 4194304. Default: 4194304. Live.

# CONSUMER GROUPS

*offsets.topic.num.partitions*
	Number of partitions of \_\_consumer\_offsets. It applies when the first use of a group creates that
	topic.

	Allowed: a whole number from 1 to 10000. Default: 50.

*offsets.topic.replication.factor*
	Replication factor of \_\_consumer\_offsets. A value that is set is never lowered: groups are
	unavailable until enough brokers are registered. If this is not set, the factor is the number of
	registered brokers, at most 3.

	Allowed: a whole number from 1 to 32767. Default: 3.

*offsets.topic.segment.bytes*
	segment.bytes of \_\_consumer\_offsets. Smaller segments are compacted sooner, so the coordinator loads
	faster. Values below 1 MiB count as 1 MiB.

	Allowed: a number of bytes, at least 1048576. Default: 104857600.

*offsets.retention.minutes*
	A group's committed offsets are deleted this long after its last member has left, and never sooner
	than this long after their commit. A group with members loses only its old offsets in topics to
	which no member subscribes. 2147483647: never.

	Allowed: a number of minutes, at least 1. Default: 10080.

*offsets.retention.check.interval.ms*
	Interval at which expired offsets are deleted.

	Allowed: a number of milliseconds, at least 1. Default: 600000.

*offset.metadata.max.bytes*
	Maximum size of the metadata string in an offset commit.

	Allowed: a number of bytes, at least 0. Default: 4096.

*offsets.commit.timeout.ms*
	Time that the coordinator waits for an offset commit or group change to be replicated. After it the
	client gets a retriable error.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.min.session.timeout.ms*
	Lowest session.timeout.ms that a member of a classic group may request.

	Allowed: a number of milliseconds, at least 0. Default: 6000.

*group.max.session.timeout.ms*
	Highest session.timeout.ms that a member of a classic group may request.

	Allowed: a number of milliseconds, at least 1. Default: 1800000.

*group.initial.rebalance.delay.ms*
	Time that a new classic group waits for more members before its first rebalance.

	Allowed: a number of milliseconds, at least 0. Default: 3000.

*group.consumer.session.timeout.ms*
	In the consumer protocol, a member that sends no heartbeat for this long is removed. The group
	setting consumer.session.timeout.ms overrides it.

	Allowed: a number of milliseconds, at least 1. Default: 45000.

*group.consumer.min.session.timeout.ms*
	Lowest session timeout that can be configured in the consumer protocol.

	Allowed: a number of milliseconds, at least 1. Default: 45000.

*group.consumer.max.session.timeout.ms*
	Highest session timeout that can be configured in the consumer protocol.

	Allowed: a number of milliseconds, at least 1. Default: 60000.

*group.consumer.heartbeat.interval.ms*
	Heartbeat interval of members in the consumer protocol. The group setting
	consumer.heartbeat.interval.ms overrides it.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.consumer.min.heartbeat.interval.ms*
	Lowest heartbeat interval that can be configured in the consumer protocol.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.consumer.max.heartbeat.interval.ms*
	Highest heartbeat interval that can be configured in the consumer protocol.

	Allowed: a number of milliseconds, at least 1. Default: 15000.

*group.consumer.migration.policy*
	Whether a group with members may change its protocol. An upgrade happens when the first member with
	the consumer protocol joins, a downgrade when the last one leaves. An empty group may always change.

	Allowed: one of disabled, upgrade, downgrade, bidirectional. Default: bidirectional.

*group.consumer.max.size*
	Maximum number of members of a group in the consumer protocol.

	Allowed: a whole number, at least 1. Default: 2147483647.

*group.max.size*
	Maximum number of members of a classic group.

	Allowed: a whole number, at least 1. Default: 2147483647.

# SHARE GROUPS AND STREAMS GROUPS

*group.share.max.size*
	Maximum number of members of a share group.

	Allowed: a whole number from 1 to 1000. Default: 200.

*group.share.max.share.sessions*
	Maximum number of share sessions on this broker. A member has one on each broker that it reads from.

	Allowed: a whole number, at least 1. Default: 2000.

*group.streams.max.size*
	Maximum number of members of a streams group.

	Allowed: a whole number, at least 1. Default: 2147483647.

*errors.deadletterqueue.topic.name.prefix*
	Share groups write dead letters only to topics whose names begin with this text.

	Allowed: text. Default: dlq..

*errors.deadletterqueue.auto.create.topics.enable*
	Whether the broker creates a missing dead-letter topic.

	Allowed: true or false. Default: false.

*group.share.session.timeout.ms*
	A member of a share group that sends no heartbeat for this long is removed.

	Allowed: a number of milliseconds, at least 1. Default: 45000.

*group.share.min.session.timeout.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 45000.

*group.share.max.session.timeout.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 60000.

*group.share.heartbeat.interval.ms*
	Heartbeat interval of the members of a share group.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.share.min.heartbeat.interval.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.share.max.heartbeat.interval.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 15000.

*group.share.assignment.interval.ms*
	Shortest time between two assignments of a share group.

	Allowed: a number of milliseconds, at least 0. Default: 1000.

*group.share.min.assignment.interval.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 0. Default: 0.

*group.share.max.assignment.interval.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds, at least 0. Default: 15000.

*group.share.record.lock.duration.ms*
	A record that its member neither acknowledges nor renews for this long is delivered again.

	Allowed: a number of milliseconds from 1000 to 3600000. Default: 30000.

*group.share.min.record.lock.duration.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds from 1000 to 3600000. Default: 15000.

*group.share.max.record.lock.duration.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds from 1000 to 3600000. Default: 60000.

*group.share.delivery.count.limit*
	After this many failed deliveries, a record is archived or becomes a dead letter.

	Allowed: a whole number from 2 to 25. Default: 5.

*group.share.min.delivery.count.limit*
	Lowest value that a group can have.

	Allowed: a whole number from 2 to 25. Default: 2.

*group.share.max.delivery.count.limit*
	Highest value that a group can have.

	Allowed: a whole number from 2 to 25. Default: 10.

*group.share.partition.max.record.locks*
	A partition delivers no new records to a share group while this many are delivered and unfinished.

	Allowed: a whole number from 100 to 10000. Default: 2000.

*group.share.min.partition.max.record.locks*
	Lowest value that a group can have.

	Allowed: a whole number from 100 to 10000. Default: 100.

*group.share.max.partition.max.record.locks*
	Highest value that a group can have.

	Allowed: a whole number from 100 to 10000. Default: 4000.

*group.streams.session.timeout.ms*
	A member of a streams group that sends no heartbeat for this long is removed.

	Allowed: a number of milliseconds, at least 1. Default: 45000.

*group.streams.min.session.timeout.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 45000.

*group.streams.max.session.timeout.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 60000.

*group.streams.heartbeat.interval.ms*
	Heartbeat interval of the members of a streams group.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.streams.min.heartbeat.interval.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 5000.

*group.streams.max.heartbeat.interval.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 15000.

*group.streams.assignment.interval.ms*
	Shortest time between two assignments of a streams group.

	Allowed: a number of milliseconds, at least 0. Default: 1000.

*group.streams.min.assignment.interval.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 0. Default: 0.

*group.streams.max.assignment.interval.ms*
	Highest value that a group can have.

	Allowed: a number of milliseconds, at least 0. Default: 15000.

*group.streams.num.standby.replicas*
	Number of standby copies of each stateful task.

	Allowed: a whole number, at least 0. Default: 0.

*group.streams.max.standby.replicas*
	Highest value that a group can have.

	Allowed: a whole number, at least 0. Default: 2.

*group.streams.task.offset.interval.ms*
	Interval at which members report the offsets of their tasks.

	Allowed: a number of milliseconds, at least 1. Default: 60000.

*group.streams.min.task.offset.interval.ms*
	Lowest value that a group can have.

	Allowed: a number of milliseconds, at least 1. Default: 15000.

*group.streams.initial.rebalance.delay.ms*
	Time that an empty streams group waits for more members before it assigns tasks.

	Allowed: a number of milliseconds, at least 0. Default: 3000.

*group.streams.acceptable.recovery.lag*
	The lag in records up to which members consider the state of a task caught up.

	Allowed: a whole number, at least 0. Default: 10000.

*group.streams.rack.aware.assignment.tags*
	The client tags that each member should have, separated by commas. A member that lacks one is told
	so. The assignor does not use the tags.

	Allowed: text. Default: empty.

# TRANSACTIONS

*transaction.state.log.num.partitions*
	Number of partitions of \_\_transaction\_state. It applies when the first use of a transactional ID
	creates that topic.

	Allowed: a whole number from 1 to 10000. Default: 50.

*transaction.state.log.replication.factor*
	Replication factor of \_\_transaction\_state. A value that is set is never lowered: transactions are
	unavailable until enough brokers are registered. If this is not set, the factor is the number of
	registered brokers, at most 3.

	Allowed: a whole number from 1 to 32767. Default: 3.

*transaction.state.log.segment.bytes*
	segment.bytes of \_\_transaction\_state. Smaller segments are compacted sooner, so the coordinator
	loads faster. Values below 1 MiB count as 1 MiB.

	Allowed: a number of bytes, at least 1048576. Default: 104857600.

*transaction.max.timeout.ms*
	Highest transaction.timeout.ms that a producer may request. The coordinator aborts a transaction
	that is open longer than its timeout.

	Allowed: a number of milliseconds, at least 1. Default: 900000.

*transaction.abort.timed.out.transaction.cleanup.interval.ms*
	Interval at which timed-out transactions are aborted.

	Allowed: a number of milliseconds, at least 1. Default: 10000.

*transactional.id.expiration.ms*
	A transactional ID is removed this long after its last transaction ended.

	Allowed: a number of milliseconds, at least 1. Default: 604800000.

*transaction.remove.expired.transaction.cleanup.interval.ms*
	Interval at which expired transactional IDs are removed.

	Allowed: a number of milliseconds, at least 1. Default: 3600000.

# THE CLUSTER

*controller.quorum.election.timeout.ms*
	An election of the active controller is repeated after a random time between this value and twice
	this value. The time doubles with each failed election, up to controller.quorum.fetch.timeout.ms.
	Use the same value on all nodes.

	Allowed: a number of milliseconds from 50 to 60000. Default: 400.

*controller.quorum.fetch.timeout.ms*
	The voters replace an active controller that is silent for this long, and at least for
	controller.quorum.election.timeout.ms. Under load they wait up to five times as long. A controller
	whose process has exited is replaced immediately.

	Allowed: a number of milliseconds, at least 0. Default: 2000.

*broker.session.timeout.ms*
	The controller fences a broker that sends no heartbeat for this long and moves its leaderships. A
	broker whose process has exited is fenced immediately. An overloaded controller waits up to three
	times as long.

	Allowed: a number of milliseconds from 200 to 3600000. Default: 5000.

*broker.heartbeat.interval.ms*
	Interval at which a broker sends heartbeats to the controller.

	Allowed: a number of milliseconds from 20 to 3600000. Default: 500.

*node.stall.timeout.ms*
	A node whose disk, metadata or one of whose shards makes no progress for this long hands its work
	over to nodes that are not slow. Health reports it after a third of this time. So does a node whose
	small syncs keep taking over a fifteenth of this time, and at least a second. Use the same value on
	all nodes.

	Allowed: a number of milliseconds from 1000 to 3600000. Default: 15000.

*broker.drained*
	Whether this broker gives up every leadership that another in-sync replica can take, for example
	before maintenance. It can only be set for one broker while the cluster runs (mq broker drain).

	Allowed: true or false. Default: false. Live.

*auto.leader.rebalance.enable*
	Whether leadership returns to the preferred replica, the first in the partition's replica list, once
	that replica is in sync.

	Allowed: true or false. Default: true.

*leader.imbalance.check.interval.seconds*
	Interval at which the controller checks whether leaderships should move.

	Allowed: a number of seconds, at least 1. Default: 300.

*leader.hot.bytes.per.second*
	A broker is hot if client traffic on the partitions that it leads exceeds both this rate and 1.5
	times the average of all brokers. Balancing then moves its busiest leaderships to other replicas.

	Allowed: a number of bytes, at least 1. Default: 10485760. Live.

# LINKS

*link.sync.interval.ms*
	How often a link copies new topics, partition counts, settings, ACLs and quotas. A table \[link.NAME]
	holds the source's address and login. See mq-migration(7).

	Allowed: a number of milliseconds, at least 100. Default: 30000. Live.

*link.offsets.interval.ms*
	How often a link copies the offsets of the groups that have not moved yet.

	Allowed: a number of milliseconds, at least 100. Default: 5000. Live.

# PLUGINS

*plugin.dir*
	Directory whose .so files are loaded as plugins at start. Empty: plugins/ beside the executable if
	it exists, otherwise mq/plugins in the library directory of the installation. A table \[plugins.NAME]
	holds the settings of one plugin. See mq-plugin(7).

	Allowed: text. Default: empty.

*plugin.call.timeout.ms*
	Time allowed for loading a plugin and for each call of a retention policy.

	Allowed: a number of milliseconds from 100 to 3600000. Default: 10000.

# METRICS

*telemetry.max.bytes*
	Maximum size of the metrics in one push of a client, both compressed and decompressed.

	Allowed: a number of bytes, at least 1. Default: 1048576.

*metrics.series.max*
	Maximum number of label sets in one /metrics response. The response counts those that it omits, and
	those of groups whose id has over 1,024 bytes.

	Allowed: a whole number, at least 100. Default: 50000.

# KAFKA SETTINGS WITHOUT EFFECT

*num.io.threads*
	No effect: the setting shards determines the number of threads.

	Allowed: a whole number, at least 1. Default: 8. Live.

*num.network.threads*
	No effect: the setting shards determines the number of threads.

	Allowed: a whole number, at least 1. Default: 3. Live.

*num.replica.fetchers*
	No effect: the setting shards determines the number of threads.

	Allowed: a whole number, at least 1. Default: 1. Live.

*background.threads*
	No effect: the setting shards determines the number of threads.

	Allowed: a whole number, at least 1. Default: 10. Live.

*sasl.kerberos.min.time.before.relogin*
	No effect: mq has no Kerberos.

	Allowed: a whole number. Default: 60000. Live.

*transaction.partition.verification.enable*
	No effect: mq always verifies that a partition belongs to the producer's transaction.

	Allowed: true or false. Default: true. Live.

*group.consumer.assignment.interval.ms*
	No effect: mq computes a new assignment as soon as the group changes.

	Allowed: a number of milliseconds, at least 0. Default: 1000. Live.

*group.coordinator.cached.buffer.max.bytes*
	No effect: the group coordinator has no such buffer.

	Allowed: a number of bytes, at least 524288. Default: 1048588. Live.

*follower.fetch.last.tiered.offset.enable*
	No effect: a new replica of a tiered partition always starts after the last tiered offset.

	Allowed: true or false. Default: false. Live.

*remote.fetch.max.wait.ms*
	No effect: a download continues when the fetch that started it times out.

	Allowed: a number of milliseconds, at least 1. Default: 500. Live.

*remote.log.index.file.cache.total.size.bytes*
	No effect: remote.log.cache.bytes limits the cache of tiered storage.

	Allowed: a number of bytes, at least 1. Default: 1073741824. Live.

*remote.log.manager.copier.thread.pool.size*
	No effect: tiered storage has fixed pools for uploads and downloads.

	Allowed: a whole number, at least 1. Default: 10. Live.

*remote.log.manager.expiration.thread.pool.size*
	No effect: tiered storage has fixed pools for uploads and downloads.

	Allowed: a whole number, at least 1. Default: 10. Live.

*remote.log.manager.follower.thread.pool.size*
	No effect: tiered storage has fixed pools for uploads and downloads.

	Allowed: a whole number, at least 1. Default: 2. Live.

*remote.log.storage.system.enable*
	No effect: remote.log.storage.url turns tiered storage on.

	Allowed: true or false. Default: false. Live.

*remote.log.reader.threads*
	No effect: tiered storage has fixed pools for uploads and downloads.

	Allowed: a whole number, at least 1. Default: 10. Live.

# DEFAULTS OF TOPIC SETTINGS

*durability*
	When a write is acknowledged. fsync: after the leader (acks=1) or every in-sync replica (acks=all)
	has synced it to disk; concurrent writes share one sync. page-cache: as in Kafka, once the operating
	system has the data, so a power loss or kernel crash can lose acknowledged records on that machine.

	Allowed: one of fsync, page-cache. Default: fsync. Live.

*log.flush.interval.messages*
	The log is synced after at most this many records. 1 syncs every write before it is acknowledged. It
	only adds syncs and never weakens the durability setting.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Live.

*log.flush.interval.ms*
	The log is synced at most this long after a write. It only adds syncs and never weakens the
	durability setting.

	Other names: log.flush.scheduler.interval.ms. Allowed: a number of milliseconds, at least 0.
	Default: 9223372036854775807. Live.

*compression.type*
	How batches are stored. auto: an uncompressed batch is compressed with lz4 if it is large enough and
	shrinks by an eighth; clients that are not known to read lz4 receive it uncompressed. producer:
	batches are stored as sent. uncompressed, gzip, snappy, lz4, zstd: every batch is converted to that
	codec.

	Allowed: one of auto, producer, uncompressed, gzip, snappy, lz4, zstd. Default: auto. Live.

*compression.gzip.level*
	Compression level for compression.type=gzip: 1 to 9, or -1 for zlib's default. As in Kafka, a
	request that sets 0 is refused.

	Allowed: a whole number from -1 to 9. Default: -1. Live.

*compression.lz4.level*
	Compression level for compression.type=lz4. compression.type=auto always uses the fastest level.

	Allowed: a whole number from 1 to 17. Default: 9. Live.

*compression.zstd.level*
	Compression level for compression.type=zstd.

	Allowed: a whole number from -131072 to 22. Default: 3. Live.

*message.max.bytes*
	Maximum size of a record batch, as the producer sent it.

	Allowed: a number of bytes, at least 0. Default: 1048588. Live.

*max.decompressed.message.bytes*
	Maximum size of one record in a compressed batch after decompression. A batch with a larger record
	is refused.

	Allowed: a number of bytes from 1 to 2147483639. Default: 2147483639. Live.

*log.message.timestamp.type*
	Whether a record keeps the producer's timestamp (CreateTime) or gets the broker's time of the append
	(LogAppendTime).

	Allowed: one of CreateTime, LogAppendTime. Default: CreateTime. Live.

*log.message.timestamp.before.max.ms*
	With CreateTime, the broker refuses a record whose timestamp is more than this before its own clock.

	Allowed: a number of milliseconds, at least 0. Default: 9223372036854775807. Live.

*log.message.timestamp.after.max.ms*
	With CreateTime, the broker refuses a record whose timestamp is more than this after its own clock.

	Allowed: a number of milliseconds, at least 0. Default: 3600000. Live.

*min.insync.replicas*
	A write with acks=all is refused while fewer replicas are in sync. The partition's number of
	replicas caps the value. 0 selects 2 for a partition with three or more replicas and 1 otherwise;
	DescribeConfigs shows the selected number.

	Allowed: a whole number, at least 0. Default: 0. Live.

*unclean.leader.election.enable*
	Whether an out-of-sync replica may become leader when no other replica is available. Such an
	election can lose acknowledged records.

	Allowed: true or false. Default: false. Live.

*log.segment.bytes*
	The log rolls to a new segment when the active one would exceed this size.

	Allowed: a number of bytes, at least 1048576. Default: 1073741824. Live.

*log.roll.ms*
	The log rolls to a new segment when the first record of the active one is older than this, so that
	retention and compaction can process it.

	Other names: log.roll.hours. Allowed: a number of milliseconds, at least 1. Default: 604800000.
	Live.

*log.roll.jitter.ms*
	A random time up to this value is subtracted from segment.ms, so that partitions do not all roll at
	once.

	Other names: log.roll.jitter.hours. Allowed: a number of milliseconds, at least 0. Default: 0. Live.

*log.index.size.max.bytes*
	The log rolls to a new segment when the offset index or time index reaches this size.

	Allowed: a number of bytes, at least 4. Default: 10485760. Live.

*log.index.interval.bytes*
	Approximate number of log bytes between two index entries.

	Allowed: a number of bytes, at least 0. Default: 4096. Live.

*log.preallocate*
	No effect: mq reserves disk space by itself as a segment grows.

	Allowed: true or false. Default: false. Live.

*log.segment.delete.delay.ms*
	Time that the files of a deleted segment stay on disk.

	Allowed: a number of milliseconds, at least 0. Default: 60000. Live.

*log.cleanup.policy*
	How old records are removed. delete removes whole segments according to retention.ms and
	retention.bytes. compact keeps the latest record of each key. Both can be given. Empty: nothing is
	removed.

	Allowed: a list of compact, delete; empty: nothing is removed. Default: delete. Live.

*log.retention.ms*
	A segment is deleted when its newest record is older than this. -1: no time limit.

	Other names: log.retention.minutes, log.retention.hours. Allowed: a number of milliseconds, at least
	\-1. Default: 604800000. Live.

*log.retention.bytes*
	The oldest segment of a partition is deleted if the partition still has this size without it. The
	limit applies to each partition. -1 or any other negative value: no size limit.

	Allowed: a number of bytes, at least -1. Default: -1. Live.

*log.cleaner.min.cleanable.ratio*
	A partition is compacted when at least this fraction of its log is uncompacted.

	Allowed: a number from 0 to 1. Default: 0.5. Live.

*log.cleaner.min.compaction.lag.ms*
	Minimum age of a record before compaction may remove it.

	Allowed: a number of milliseconds, at least 0. Default: 0. Live.

*log.cleaner.max.compaction.lag.ms*
	Maximum time before a record becomes eligible for compaction.

	Allowed: a number of milliseconds, at least 1. Default: 9223372036854775807. Live.

*log.cleaner.delete.retention.ms*
	Time that compaction keeps tombstones and transaction markers, so that consumers can read them. They
	are also kept until every replica of the partition has compacted past them.

	Allowed: a number of milliseconds, at least 0. Default: 86400000. Live.

*log.local.retention.ms*
	In a tiered topic, the local copy of an uploaded segment is deleted when its newest record is older
	than this. -2: the value of retention.ms; -1: no time limit.

	Allowed: a number of milliseconds, at least -2. Default: -2. Live.

*log.local.retention.bytes*
	In a tiered topic, the local copy of an uploaded segment is deleted if the replica still has this
	size without it. -2: the value of retention.bytes; -1: no size limit.

	Allowed: a number of bytes, at least -2. Default: -2. Live.

*log.remote.copy.lag.ms*
	A sealed segment is uploaded when its newest record is this old, or when remote.copy.lag.bytes is
	reached. 0: at once; -1: the local retention time.

	Allowed: a number of milliseconds, at least -1. Default: 0. Live.

*log.remote.copy.lag.bytes*
	A sealed segment is uploaded when this many bytes follow it, or when remote.copy.lag.ms is reached.
	0: at once; -1: the local retention size.

	Allowed: a number of bytes, at least -1. Default: -1. Live.

# TOPIC SETTINGS

Set these with *mq topic create -c* or *mq topic alter -c*. Changes take effect immediately.

*durability*
	When a write is acknowledged. fsync: after the leader (acks=1) or every in-sync replica (acks=all)
	has synced it to disk; concurrent writes share one sync. page-cache: as in Kafka, once the operating
	system has the data, so a power loss or kernel crash can lose acknowledged records on that machine.

	Allowed: one of fsync, page-cache. Default: fsync. Broker setting for the default: durability.

*flush.messages*
	The log is synced after at most this many records. 1 syncs every write before it is acknowledged. It
	only adds syncs and never weakens the durability setting.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Broker setting for the default:
	log.flush.interval.messages.

*flush.ms*
	The log is synced at most this long after a write. It only adds syncs and never weakens the
	durability setting.

	Allowed: a number of milliseconds, at least 0. Default: 9223372036854775807. Broker setting for the
	default: log.flush.interval.ms.

*compression.type*
	How batches are stored. auto: an uncompressed batch is compressed with lz4 if it is large enough and
	shrinks by an eighth; clients that are not known to read lz4 receive it uncompressed. producer:
	batches are stored as sent. uncompressed, gzip, snappy, lz4, zstd: every batch is converted to that
	codec.

	Allowed: one of auto, producer, uncompressed, gzip, snappy, lz4, zstd. Default: auto. Broker setting
	for the default: compression.type.

*compression.gzip.level*
	Compression level for compression.type=gzip: 1 to 9, or -1 for zlib's default. As in Kafka, a
	request that sets 0 is refused.

	Allowed: a whole number from -1 to 9. Default: -1. Broker setting for the default:
	compression.gzip.level.

*compression.lz4.level*
	Compression level for compression.type=lz4. compression.type=auto always uses the fastest level.

	Allowed: a whole number from 1 to 17. Default: 9. Broker setting for the default:
	compression.lz4.level.

*compression.zstd.level*
	Compression level for compression.type=zstd.

	Allowed: a whole number from -131072 to 22. Default: 3. Broker setting for the default:
	compression.zstd.level.

*max.message.bytes*
	Maximum size of a record batch, as the producer sent it.

	Allowed: a number of bytes, at least 0. Default: 1048588. Broker setting for the default:
	message.max.bytes.

*max.decompressed.message.bytes*
	Maximum size of one record in a compressed batch after decompression. A batch with a larger record
	is refused.

	Allowed: a number of bytes from 1 to 2147483639. Default: 2147483639. Broker setting for the
	default: max.decompressed.message.bytes.

*message.timestamp.type*
	Whether a record keeps the producer's timestamp (CreateTime) or gets the broker's time of the append
	(LogAppendTime).

	Allowed: one of CreateTime, LogAppendTime. Default: CreateTime. Broker setting for the default:
	log.message.timestamp.type.

*message.timestamp.before.max.ms*
	With CreateTime, the broker refuses a record whose timestamp is more than this before its own clock.

	Allowed: a number of milliseconds, at least 0. Default: 9223372036854775807. Broker setting for the
	default: log.message.timestamp.before.max.ms.

*message.timestamp.after.max.ms*
	With CreateTime, the broker refuses a record whose timestamp is more than this after its own clock.

	Allowed: a number of milliseconds, at least 0. Default: 3600000. Broker setting for the default:
	log.message.timestamp.after.max.ms.

*min.insync.replicas*
	A write with acks=all is refused while fewer replicas are in sync. The partition's number of
	replicas caps the value. 0 selects 2 for a partition with three or more replicas and 1 otherwise;
	DescribeConfigs shows the selected number.

	Allowed: a whole number, at least 0. Default: 0. Broker setting for the default:
	min.insync.replicas.

*unclean.leader.election.enable*
	Whether an out-of-sync replica may become leader when no other replica is available. Such an
	election can lose acknowledged records.

	Allowed: true or false. Default: false. Broker setting for the default:
	unclean.leader.election.enable.

*leader.replication.throttled.replicas*
	Replicas whose outgoing replication is throttled: a list of PARTITION:BROKER, or \* for all.

	Allowed: a list of PARTITION:BROKER, or \*. Default: empty.

*follower.replication.throttled.replicas*
	Replicas whose incoming replication is throttled: a list of PARTITION:BROKER, or \* for all.

	Allowed: a list of PARTITION:BROKER, or \*. Default: empty.

*segment.bytes*
	The log rolls to a new segment when the active one would exceed this size.

	Allowed: a number of bytes, at least 1048576. Default: 1073741824. Broker setting for the default:
	log.segment.bytes.

*segment.ms*
	The log rolls to a new segment when the first record of the active one is older than this, so that
	retention and compaction can process it.

	Allowed: a number of milliseconds, at least 1. Default: 604800000. Broker setting for the default:
	log.roll.ms.

*segment.jitter.ms*
	A random time up to this value is subtracted from segment.ms, so that partitions do not all roll at
	once.

	Allowed: a number of milliseconds, at least 0. Default: 0. Broker setting for the default:
	log.roll.jitter.ms.

*segment.index.bytes*
	The log rolls to a new segment when the offset index or time index reaches this size.

	Allowed: a number of bytes, at least 4. Default: 10485760. Broker setting for the default:
	log.index.size.max.bytes.

*index.interval.bytes*
	Approximate number of log bytes between two index entries.

	Allowed: a number of bytes, at least 0. Default: 4096. Broker setting for the default:
	log.index.interval.bytes.

*preallocate*
	No effect: mq reserves disk space by itself as a segment grows.

	Allowed: true or false. Default: false. Broker setting for the default: log.preallocate.

*file.delete.delay.ms*
	Time that the files of a deleted segment stay on disk.

	Allowed: a number of milliseconds, at least 0. Default: 60000. Broker setting for the default:
	log.segment.delete.delay.ms.

*cleanup.policy*
	How old records are removed. delete removes whole segments according to retention.ms and
	retention.bytes. compact keeps the latest record of each key. Both can be given. Empty: nothing is
	removed.

	Allowed: a list of compact, delete; empty: nothing is removed. Default: delete. Broker setting for
	the default: log.cleanup.policy.

*retention.ms*
	A segment is deleted when its newest record is older than this. -1: no time limit.

	Allowed: a number of milliseconds, at least -1. Default: 604800000. Broker setting for the default:
	log.retention.ms.

*retention.bytes*
	The oldest segment of a partition is deleted if the partition still has this size without it. The
	limit applies to each partition. -1 or any other negative value: no size limit.

	Allowed: a number of bytes, at least -1. Default: -1. Broker setting for the default:
	log.retention.bytes.

*retention.policy*
	Retention policy of a plugin, as NAME or NAME:ARGUMENT. It can delete records earlier or keep them
	longer than retention.ms and retention.bytes. consumed:GROUP,GROUP deletes what all these groups
	have consumed. While the policy is missing or fails, retention deletes nothing. Empty: no policy.

	Allowed: text, at most 4096 bytes. Default: empty.

*min.cleanable.dirty.ratio*
	A partition is compacted when at least this fraction of its log is uncompacted.

	Allowed: a number from 0 to 1. Default: 0.5. Broker setting for the default:
	log.cleaner.min.cleanable.ratio.

*min.compaction.lag.ms*
	Minimum age of a record before compaction may remove it.

	Allowed: a number of milliseconds, at least 0. Default: 0. Broker setting for the default:
	log.cleaner.min.compaction.lag.ms.

*max.compaction.lag.ms*
	Maximum time before a record becomes eligible for compaction.

	Allowed: a number of milliseconds, at least 1. Default: 9223372036854775807. Broker setting for the
	default: log.cleaner.max.compaction.lag.ms.

*delete.retention.ms*
	Time that compaction keeps tombstones and transaction markers, so that consumers can read them. They
	are also kept until every replica of the partition has compacted past them.

	Allowed: a number of milliseconds, at least 0. Default: 86400000. Broker setting for the default:
	log.cleaner.delete.retention.ms.

*remote.storage.enable*
	Whether sealed segments are copied to the store that remote.log.storage.url names. retention.ms and
	retention.bytes then apply to the whole partition, local and remote.

	Allowed: true or false. Default: false.

*local.retention.ms*
	In a tiered topic, the local copy of an uploaded segment is deleted when its newest record is older
	than this. -2: the value of retention.ms; -1: no time limit.

	Allowed: a number of milliseconds, at least -2. Default: -2. Broker setting for the default:
	log.local.retention.ms.

*local.retention.bytes*
	In a tiered topic, the local copy of an uploaded segment is deleted if the replica still has this
	size without it. -2: the value of retention.bytes; -1: no size limit.

	Allowed: a number of bytes, at least -2. Default: -2. Broker setting for the default:
	log.local.retention.bytes.

*remote.log.copy.disable*
	Stops the uploads of a tiered topic. Records in the store stay readable until retention deletes
	them.

	Allowed: true or false. Default: false.

*remote.log.delete.on.disable*
	Permits remote.storage.enable=false while the store holds records of the topic. Those that are not
	on the disk of every in-sync replica are then lost.

	Allowed: true or false. Default: false.

*remote.log.recall*
	Stops the uploads of a tiered topic, copies its records back to every replica, and then deletes them
	from the store. mq tier recall sets it.

	Allowed: true or false. Default: false.

*remote.copy.lag.ms*
	A sealed segment is uploaded when its newest record is this old, or when remote.copy.lag.bytes is
	reached. 0: at once; -1: the local retention time.

	Allowed: a number of milliseconds, at least -1. Default: 0. Broker setting for the default:
	log.remote.copy.lag.ms.

*remote.copy.lag.bytes*
	A sealed segment is uploaded when this many bytes follow it, or when remote.copy.lag.ms is reached.
	0: at once; -1: the local retention size.

	Allowed: a number of bytes, at least -1. Default: -1. Broker setting for the default:
	log.remote.copy.lag.bytes.

*errors.deadletterqueue.group.enable*
	Whether share groups may write their dead letters to this topic.

	Allowed: true or false. Default: false.

# GROUP SETTINGS

Set these for one group with *kafka-configs --entity-type groups*. Changes take effect immediately. A stored setting of a share or streams group counts as unset if the broker does not allow its value. Kafka's other group settings are accepted and have no effect.

*consumer.heartbeat.interval.ms*
	Heartbeat interval of the group's members. It must be between
	group.consumer.min.heartbeat.interval.ms and group.consumer.max.heartbeat.interval.ms.

	Allowed: a number of milliseconds, at least 1. Default: 5000. Broker setting for the default:
	group.consumer.heartbeat.interval.ms.

*consumer.session.timeout.ms*
	A member that sends no heartbeat for this long is removed. It must be between
	group.consumer.min.session.timeout.ms and group.consumer.max.session.timeout.ms.

	Allowed: a number of milliseconds, at least 1. Default: 45000. Broker setting for the default:
	group.consumer.session.timeout.ms.

*share.session.timeout.ms*
	A member of a share group that sends no heartbeat for this long is removed.

	Allowed: a number of milliseconds, at least 1. Default: 45000. Broker setting for the default:
	group.share.session.timeout.ms.

*share.heartbeat.interval.ms*
	Heartbeat interval of the members of a share group.

	Allowed: a number of milliseconds, at least 1. Default: 5000. Broker setting for the default:
	group.share.heartbeat.interval.ms.

*share.assignment.interval.ms*
	Shortest time between two assignments of a share group.

	Allowed: a number of milliseconds, at least 0. Default: 1000. Broker setting for the default:
	group.share.assignment.interval.ms.

*share.record.lock.duration.ms*
	A record that its member neither acknowledges nor renews for this long is delivered again.

	Allowed: a number of milliseconds from 1000 to 3600000. Default: 30000. Broker setting for the
	default: group.share.record.lock.duration.ms.

*share.delivery.count.limit*
	After this many failed deliveries, a record is archived or becomes a dead letter.

	Allowed: a whole number from 2 to 25. Default: 5. Broker setting for the default:
	group.share.delivery.count.limit.

*share.partition.max.record.locks*
	A partition delivers no new records to a share group while this many are delivered and unfinished.

	Allowed: a whole number from 100 to 10000. Default: 2000. Broker setting for the default:
	group.share.partition.max.record.locks.

*share.retry.backoff.ms*
	Delay before a failed record is delivered again. It doubles with each attempt, up to 15 minutes.
	Kafka does not have this setting.

	Allowed: a number of milliseconds from 0 to 900000. Default: 0.

*share.auto.offset.reset*
	Where a share group starts in a topic that it has not read yet.

	Allowed: latest, earliest, or an ISO 8601 duration as in by\_duration:PT1H. Default: latest.

*share.isolation.level*
	With read\_committed, a share group gets no records of open or aborted transactions.

	Allowed: one of read\_uncommitted, read\_committed. Default: read\_uncommitted.

*share.renew.acknowledge.enable*
	Whether the members of a share group may renew their locks.

	Allowed: true or false. Default: true.

*errors.deadletterqueue.topic.name*
	The topic that gets a dead letter for each record that is rejected or reaches the delivery limit;
	empty: none. Setting it needs the permission Write on that topic. The topic needs
	errors.deadletterqueue.group.enable=true.

	Allowed: text, at most 249 bytes. Default: empty.

*errors.deadletterqueue.copy.record.enable*
	Whether a dead letter has the key, value and headers of its record.

	Allowed: true or false. Default: false.

*streams.session.timeout.ms*
	A member of a streams group that sends no heartbeat for this long is removed.

	Allowed: a number of milliseconds, at least 1. Default: 45000. Broker setting for the default:
	group.streams.session.timeout.ms.

*streams.heartbeat.interval.ms*
	Heartbeat interval of the members of a streams group.

	Allowed: a number of milliseconds, at least 1. Default: 5000. Broker setting for the default:
	group.streams.heartbeat.interval.ms.

*streams.assignment.interval.ms*
	Shortest time between two assignments of a streams group.

	Allowed: a number of milliseconds, at least 0. Default: 1000. Broker setting for the default:
	group.streams.assignment.interval.ms.

*streams.num.standby.replicas*
	Number of standby copies of each stateful task.

	Allowed: a whole number, at least 0. Default: 0. Broker setting for the default:
	group.streams.num.standby.replicas.

*streams.task.offset.interval.ms*
	Interval at which members report the offsets of their tasks.

	Allowed: a number of milliseconds, at least 1. Default: 60000. Broker setting for the default:
	group.streams.task.offset.interval.ms.

*streams.initial.rebalance.delay.ms*
	Time that an empty streams group waits for more members before it assigns tasks.

	Allowed: a number of milliseconds, at least 0. Default: 3000. Broker setting for the default:
	group.streams.initial.rebalance.delay.ms.

*streams.acceptable.recovery.lag*
	The lag in records up to which members consider the state of a task caught up.

	Allowed: a whole number, at least 0. Default: 10000. Broker setting for the default:
	group.streams.acceptable.recovery.lag.

*streams.rack.aware.assignment.tags*
	The client tags that each member should have, separated by commas. A member that lacks one is told
	so. The assignor does not use the tags.

	Allowed: text. Default: empty. Broker setting for the default:
	group.streams.rack.aware.assignment.tags.

# SEE ALSO

*mq*(1)
