mq-security(7)

# NAME

mq-security - secure a cluster with TLS, logins, ACLs and quotas

# DESCRIPTION

A node without security settings lets anyone who reaches its ports read and delete everything. A secured cluster encrypts every connection, makes clients log in, and allows each user only what the ACLs say. The settings have Kafka's names, and *mq.toml*(5) lists them. Incomplete security stops the start, as does a security setting in a source that the node does not read, and *mq doctor* reports what is still open.

# A NEW CLUSTER

Give *mq security init* one host for each node. It creates the certificates, the settings, a first admin, and that admin's profile _secure_.

```
mq security init localhost localhost localhost
mq serve --config mq-security/node-1/mq.toml &
mq serve --config mq-security/node-2/mq.toml &
mq serve --config mq-security/node-3/mq.toml &
mq profile use secure
mq cluster health --wait 60
mq topic create orders -p 3 -r 3
```

For several machines, give their names and *--install-dir /etc/mq*. Copy the files of each node's folder to that directory on its host, and make the node's user their owner. Keep _mq-security/authorities_ off the nodes: whoever has it can join the cluster. *mq security add-node* creates the folder of another broker.

# CLIENTS

_admin.conf_ has the admin's settings for kcat and librdkafka, and _admin.properties_ has them for Java. Other users need the same settings with their own name and password.

```
kcat -F mq-security/admin.conf -L
mq topic list --command-config mq-security/admin.properties
```

mq's commands take librdkafka's properties from *-X*, from *--command-config FILE* or from a profile. They work with Apache Kafka too. A refused certificate, a failed login or a missing permission makes a command exit with 4. A command that cannot honor a security property exits with 2 before it sends anything.

# USERS

A listener requires a login if *listener.security.protocol.map* gives it SASL\_SSL or SASL\_PLAINTEXT. *sasl.enabled.mechanisms* lists its mechanisms. SCRAM-SHA-256 and SCRAM-SHA-512 are on by default. PLAIN uses the same users, but sends the password itself, so enable it only with TLS. The cluster stores salted hashes.

```
mq user add carol --generate > carol.password
echo 'a new password' | mq user passwd carol
mq user delete carol --yes
```

The first user comes from *bootstrap.admin.file*. Without that file, the active controller creates the user _admin_ and writes _admin.password_ in its data directory. This happens once in the life of a cluster, so you can then delete the file, and a deleted admin does not come back.

To check passwords or tokens elsewhere, for example in LDAP, name a plugin in *sasl.authenticator.plugin* (*mq-plugin*(7)).

# ACLS

*authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer* turns ACLs on. The users in *super.users*, separated by semicolons, may do everything. Any other user may do only what an ACL allows, and a Deny wins over an Allow. *allow.everyone.if.no.acl.found=true* opens the resources that have no ACL at all. Give these three settings the same values on every node.

An ACL names a user or '\*', an operation, a resource, and optionally a client address or range. The resource is a name, a prefix or '\*'. *--producer* and *--consumer* grant what such a client needs:

```
mq acl add --allow-principal shop --producer --topic orders
mq acl add --allow-principal reports --consumer --topic orders --group reports
mq acl add --deny-principal '*' --operation Delete --prefix --topic ord
```

A change applies to open connections at once. A refused client learns which permission it lacks, but not whether the resource exists; lists leave out what it may not describe. *mq acl check* names the rule that decides:

```
$ mq acl check --as reports --op write --topic orders
denied: User:reports Write on Topic:orders
  because no ACL allows it
  to allow it:
    mq acl add --allow-principal User:reports --operation Write --topic orders ...
```

It prints no command that would allow more: none for the name '\*', and none if the Deny also holds back other access.

ACLs are stored in the cluster's metadata, and outlive their topics and users. To keep them in version control:

```
mq acl export > acls.jsonl
mq acl import acls.jsonl --replace --dry-run
```

## What requests need

The rules are Kafka's. Read, Write, Delete and Alter imply Describe, and AlterConfigs implies DescribeConfigs.

_produce_
	Write on the topic. A transaction also needs Write on the transactional id, and Read on the group whose offsets it commits. *mq produce* also asks for the topic's settings; without DescribeConfigs it leaves the size limit to the broker, and the node logs that denial

_consume, mq topic verify_
	Read on the topic. Joining a group and committing need Read on the group. A regular expression matches only topics that the user may describe

_share groups and streams groups_
	Read on the group, Describe on the subscribed topics, and Read on those that a member consumes. A streams group also needs Create for its missing internal topics

_name a dead-letter topic_
	AlterConfigs on the group, and Write on that topic. The broker then copies rejected records there without a check of Read on their source, so give AlterConfigs on a group only to users who may read its topics

_mq share redrive_
	Read on the dead-letter topic and on the group GROUP.redrive; Describe on the group, and DescribeConfigs unless you pass *--from*; Read and Write on its topics

_list and describe topics, groups and transactions; mq group history_
	Describe on each. Describe on the cluster lists all groups

_create or delete a topic_
	Create or Delete on the topic or on the cluster. Automatic creation needs Describe as well

_add partitions; delete records_
	Alter on the topic; Delete on the topic

_delete a group or its offsets_
	Delete on the group; for offsets, also Read on the topic

_read or change settings_
	DescribeConfigs or AlterConfigs on the topic or group. Brokers' settings and quotas need them on the cluster

_inspect the cluster_
	Describe on the cluster, for the quorum, log directories, reassignments, ACLs, users, events, health conditions, plugins, links, and the status of tiered storage

_change the cluster_
	Alter on the cluster, for elections, reassignments, voters, brokers, feature levels, ACLs, users, links, and the other *mq tier* commands. So a user with Alter on the cluster can grant itself everything

# QUOTAS

Quotas limit what a user, a client id, a pair of both, or an IP address may use of each broker. They work without logins too: the user is then ANONYMOUS. A default quota gives each name its own allowance, and the most specific entry wins.

```
mq quota set --default-user producer_byte_rate=50M consumer_byte_rate=100M
mq quota set --user dora --client-id backfill producer_byte_rate=5M
mq quota delete --default-user
```

_producer\_byte\_rate_, _consumer\_byte\_rate_
	bytes per second. Records over the quota are still written. A fetch is cut to the allowance, and comes back empty while the client is over it; a larger batch is delivered whole

_request\_percentage_
	the time that the connection's thread spends on starting requests and sending responses; 100 is one thread. Work on the threads of other partitions and of the disk is not counted. A request is delayed by one second at most

_controller\_mutation\_rate_
	partitions created or deleted per second. Further requests fail with THROTTLING\_QUOTA\_EXCEEDED, which clients retry

_connection\_creation\_rate_
	new connections of one IP address per second. A connection waits up to a second, and is closed if that is not enough. The broker setting *max.connection.creation.rate* limits all addresses together, and only delays

A client that has been idle may use ten seconds' worth at once (*quota.window.num*). Beyond that, the response tells it how long to wait, and the broker reads nothing from that connection meanwhile. A changed quota applies within a second and forgives the debt. The metric mq\_quota\_throttle\_seconds adds up the waits.

# TLS

A listener uses TLS 1.2 or 1.3 if *listener.security.protocol.map* gives it SSL or SASL\_SSL. *ssl.keystore.location* is a file with the node's private key and its certificate chain, which any authority can issue. If the key has a file of its own, as cert-manager's _tls.key_ beside _tls.crt_, name it in *ssl.key.location*. *http.tls=true* turns the HTTP port into HTTPS.

Keystores and truststores are PEM or PKCS12, whatever the file's name. Of several keys in a store, the first is used.

A TLS setting applies to all ports. With the prefix *listener.name.NAME.*, *peer.* or *http.*, it applies to one.

## Renewing certificates

```
mq security renew
mq doctor
```

On several machines, copy each node's _server.pem_ and _peer.pem_ to its host. *mq doctor* warns 30 days before a certificate expires, and the metric mq\_tls\_certificate\_expiry\_seconds has the time. To replace an authority, first append the new one to every truststore, then replace the certificates, and then remove the old one.

Within two seconds, a node uses the new files for new connections. It keeps the previous files, and *mq cluster health* warns with certificate-reload-failed, in these cases:

- A file is incomplete, or the key does not fit the certificate or the cipher suites.
- The certificate, or every authority of the truststore, is outside its dates.
- The certificate has lost the port's host, an intermediate authority, or a usage that the port needs.
- The truststore has the authority of the previous certificate, but not that of the new one.
- On the peer port, a handshake with the previous files or with another node fails.

A restart takes the files as they are, so repair them first. A node cannot know which authorities its clients trust or still use. So it takes a truststore without an earlier authority, and logs tls-authority-removed. Open connections and streams of that authority's clients stay.

*mq config set* can give a listener other files, as in listener.name.NAME.ssl.truststore.location. Each running broker that the change concerns tries them, and the change is refused if one cannot use them. The log names a broker that did not answer (tls-change-untried). Passwords are not stored in the metadata, so a new PKCS12 file needs the configured one. After a restart, the listener opens with these files. If the truststore cannot be read then, the listener refuses every client certificate until it can. If the keystore cannot be read, the listener uses that of the node's configuration.

## Client certificates

On an SSL listener with *ssl.client.auth=required*, the certificate is the login. *ssl.principal.mapping.rules* turns its subject into a user name; the rule of *mq security init* makes User:billing of CN=billing. A certificate without a subject names no user, so such a listener refuses it. Clients use only the brokers that have their listener, so give it to every node. To add it to node 1, stop that node and run:

```
mq security add-client billing
mq serve --config mq-security/node-1/mq.toml --listen SECURE=localhost:9092 --listen CERTS=localhost:9094 --set listener.security.protocol.map=SECURE:SASL_SSL,CERTS:SSL --set ssl.client.auth=required &
PEM=$PWD/mq-security/clients/billing.pem
mq profile add billing -b localhost:9094 -X security.protocol=ssl -X ssl.ca.location=$PWD/mq-security/ca.pem -X ssl.certificate.location=$PEM -X ssl.key.location=$PEM
mq profile check billing
```

## Peers

Nodes authenticate each other by mutual TLS on *peer.listen*. A node's peer certificate must be for the host under which the others know it, and must be valid for both client and server use. It needs no subject. ACLs do not apply to nodes, so peers need an authority that issues no client certificates. A node refuses to start if its peer port would accept the certificates of its clients, or if it has a secure listener and *peer.tls* is off. A node without *controllers* has no peer port. The peer port also refuses any chain that passes through an authority of clients.

Do not let the peers trust a root above the clients' authority, because these checks cover only the authorities that the node's listeners have at the time. They miss an authority that was removed, and one from *mq config set* until a starting node has read the metadata. A controller without the role broker makes them only if its settings have the brokers' listeners and truststores.

# METRICS

/metrics and /readyz?verbose show the names of topics and groups. Put them behind a login on every node that has *http.listen*:

	```
	http.tls = true
	http.metrics.login.required = true
	```

A broker then takes the logins of *mq-api*(7), also with the API off, and the user needs Describe on the cluster. While the broker starts or stops, both pages answer 503. A node that is only a controller takes any client certificate that its HTTP port trusts, so it needs *http.ssl.client.auth=requested*. /livez and /readyz stay open.

# AUDIT

Each node logs one line for a failed login (event audit-login-failed), a denial (audit-denied) and an administrative change (audit-change). In a JSON log, the fields are also members of the line's object.

	```
	audit-denied: principal=User:reports address=10.0.0.7 action=Write resource=Topic:orders outcome=denied detail="no ACL allows it"
	audit-change: principal=User:admin address=10.0.0.5 action=DeleteTopics resource=Topic:orders outcome=ok
	```

The outcome of a change is ok or Kafka's error name. Changed settings are listed without their values. Setting offsets, removing a member and aborting a transaction count as changes when mq's commands or Kafka's admin client do them. Changes are logged at every *logging.level*, and the rest as warnings.

Every change that succeeds or times out has its line. Each thread of a node writes at most 10 failed logins, 10 denials and 200 refused changes per second for one client, and 50, 50 and 500 for all clients. An audit-suppressed line counts the rest.

A node never waits for the reader of its log, so audit lines can be lost. It queues up to 1 MiB, or 8 MiB with audit lines, and drops the rest and what cannot be written. Alert on mq\_dropped\_log\_lines or the event log-dropped. A log file on a hung disk does block, so prefer a pipe or the journal.

# TOKENS

With OAUTHBEARER, clients log in with a JSON Web Token of your identity provider:

	```
	sasl.enabled.mechanisms = "SCRAM-SHA-512,OAUTHBEARER"
	sasl.oauthbearer.jwks.endpoint.url = "https://id.example.org/keys"
	sasl.oauthbearer.expected.issuer = "https://id.example.org"
	sasl.oauthbearer.expected.audience = "mq"
	```

A token must be signed with ECDSA, or with RSA of at least 2048 bits. Its claim _sub_ is the user name by default. The login ends when the token expires.

For tokens without an audience, as Amazon Cognito issues them, leave out the expected audience and set *sasl.oauthbearer.allow.unverified.audience=true*. In ACLs, write a name that contains a colon with its type, as in User:system:serviceaccount:shop:app.

A broker fetches the keys at its start and every hour. A token with an unknown key id makes it fetch them again, at most every five seconds. If a fetch fails, the broker keeps the keys that it has, logs jwks-failed and retries. It follows redirects, and logs jwks-key-skipped for a signing key that it cannot use. The URL may also be file:PATH; use that if the endpoint needs a login.

mq's commands, with sasl.mechanism=OAUTHBEARER, take the token from one of these:

_sasl.oauthbearer.token.file_
	a file, which is read again for each login

_sasl.oauthbearer.token.endpoint.url_
	the provider's token endpoint. It needs sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret, and takes sasl.oauthbearer.scope and sasl.oauthbearer.token.endpoint.ca.location

_sasl.oauthbearer.token_, or the variable _MQ\_TOKEN_
	the token itself

sasl.oauthbearer.extensions=NAME=VALUE,... sends extensions with the token.

# SECURING A RUNNING CLUSTER

A plaintext cluster becomes secure in three rolling restarts, while its clients keep working. Nodes on neighbouring steps work together, so each step can be undone. In the example, node 1 has the client port 9192 and the peer port 9193.

First bring all nodes to this release and finalize the upgrade, as *mq help upgrading* describes. Then create the files. Give each node as ID@HOST:PORT:PEER-PORT, with its id, a new port for the secure listener, and its existing peer port. Merge the generated settings into each node's configuration, and keep its data.dir, roles and controllers.

```
mq security init -d move --save-profile moved 1@127.0.0.2:9194:9193 2@127.0.0.2:9294:9293 3@127.0.0.2:9394:9393
```

Each step shows the restart of node 1. Repeat it for one node at a time, and wait for *mq cluster health* in between.

*Step 1.* Add the secure listener beside the plaintext one, and make User:ANONYMOUS a super user so that the old clients keep their rights. With *peer.tls=accept*, a node connects in plaintext and accepts both. Use the secure listener only when every node has it.

```
mq serve --config move/node-1/mq.toml --data-dir old1 --listen 127.0.0.2:9192 --listen SECURE=127.0.0.2:9194 --set 'super.users=User:admin;User:ANONYMOUS' --set peer.tls=accept
```

*Step 2.* With *peer.tls=call*, a node connects with TLS and still accepts both. Then create the users and their ACLs, and move the clients to the secure listener. The metric mq\_listener\_connections shows how many are left on the plaintext one.

```
mq serve --config move/node-1/mq.toml --data-dir old1 --listen 127.0.0.2:9192 --listen SECURE=127.0.0.2:9194 --set 'super.users=User:admin;User:ANONYMOUS' --set peer.tls=call
```

*Step 3.* Remove the plaintext listener and User:ANONYMOUS, and set *peer.tls=require*, as the generated file does. The cluster is open until this step is complete, and *mq doctor* says so.

```
mq serve --config move/node-1/mq.toml --data-dir old1
```

# PROPERTIES OF MQ'S COMMANDS

_security.protocol_
	plaintext, ssl, sasl\_plaintext or sasl\_ssl

_ssl.ca.location_
	the authorities that the command trusts (default: the system's). The broker's certificate must be for the host that the command connects to. A PKCS12 file also needs ssl.truststore.password

_ssl.certificate.location_, _ssl.key.location_, _ssl.key.password_
	a client certificate in PEM format. For PKCS12, use ssl.keystore.location and ssl.keystore.password

_ssl.enabled.protocols_, _ssl.cipher.suites_
	TLSv1.2, TLSv1.3 or both, and suites by IANA's or OpenSSL's names. Commands that use librdkafka, such as *mq produce*, always offer TLS 1.3 with its standard suites too

_sasl.mechanism_, _sasl.username_
	PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, and the user name. For OAUTHBEARER see TOKENS

_sasl.password_
	avoid it on the command line, which other users can see. Without it, the command reads MQ\_PASSWORD or prompts on the terminal

*--command-config* also takes the file of a Java producer, consumer or admin client, with its sasl.jaas.config and its stores. The command names the keys that it does not use. It refuses unknown keys, and Java classes that could change its records or its login. So a serializer stops *mq produce*, but not *mq topic list*.

# LIMITS OF A LOGIN

Before its login, a client can only ask for API versions, send 64 KiB at a time and stay for 10 seconds (*sasl.server.max.receive.size*, *connection.authentication.timeout.ms*). It gets the same answer for an unknown user and a wrong password. The broker's audit-login-failed line says which it was.

A connection stays logged in after its user is deleted or gets a new password. With *connections.max.reauth.ms*, clients must log in again after that time, or their next request closes the connection. Most clients do that on the open connection (KIP-368); librdkafka before 2.2 reconnects. A stream of the HTTP API ends at once when its user is deleted or gets a new password.

# TWO SPELLINGS OF A CERTIFICATE'S SUBJECT

Subjects are written as in RFC 2253, but OpenSSL and Java spell some attributes differently. These are the same subject:

	```
	CN=till,street=Elm Road,serialNumber=7
	CN=till,STREET=Elm Road,2.5.4.5=#130137
	```

ACLs, quotas and *super.users* hold in both spellings, so those of a Kafka cluster work unchanged. A Deny in either spelling wins over an Allow. The first mapping rule that matches either spelling gives the user name. If it matches both, the audit trail uses OpenSSL's. The name that the rules make of OpenSSL's spelling always holds too, so write a rule that restricts a subject for both spellings. *mq acl check* sees no certificate, so it checks only the spelling that you give it.

# SEE ALSO

*mq-security-init*(1), *mq-security-renew*(1), *mq-acl*(1), *mq-doctor*(1), *mq-profiles*(7), *mq-upgrading*(7), *mq.toml*(5)
