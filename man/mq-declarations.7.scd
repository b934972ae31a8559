mq-declarations(7)

# NAME

mq-declarations - topics, users, ACLs and quotas in files

# APPLYING A FILE

Declare what an application needs, for example in _shop.toml_:

	```
	[[topic]]
	name = "shop.orders"
	partitions = 6
	config = { "retention.ms" = "30d" }

	[[quota]]
	user = "billing"
	consumer_byte_rate = "10M"
	```

*mq apply* compares the files with the cluster and makes the changes. A directory stands for the .toml, .yaml, .yml and .json files in and below it, except hidden ones. With *--dry-run* it only prints them, and exits with 6 if there are any.

```
$ mq apply shop.toml
created topic shop.orders (6 partitions, retention.ms=2592000000)
created quota user=billing (consumer_byte_rate=10485760)
$ mq apply shop.toml
mq: nothing to change
$ sed -i s/30d/7d/ shop.toml
$ mq apply shop.toml --dry-run
would change topic shop.orders (retention.ms: 2592000000 -> 604800000), which can delete records
$ mq apply shop.toml --yes
changed topic shop.orders (retention.ms: 2592000000 -> 604800000)
```

The command asks before a change that can delete records: a lower retention limit, an added cleanup policy, a lower compaction lag, another retention policy, the end of tiering, or a reset of one of these settings. In a script, pass *--yes*.

Before the first change, the brokers validate the topics and quotas, and the command checks your rights. It refuses fewer partitions and another number of replicas; *mq-reassign-plan*(1) changes the replicas. For a small test cluster, *--max-replicas 1* lowers the declared number. The changes are not one transaction. If a run fails midway, as when new and grown topics together exceed *max.partitions* or a quota, the next one makes the rest.

To start from an existing cluster, run *mq export > cluster.toml*. The last lines of that file name what it lacks. Both commands also work against Apache Kafka.

# THE FORMAT

A file is TOML with any number of the following tables. An unknown field is an error. So is a topic, user or quota that is declared twice.

## [[topic]]

*name*
	Required.

*partitions*, *replicas*
	Without them, a new topic gets the brokers' defaults and an existing one keeps its numbers.

*config*
	A table of topic settings. Durations and sizes may have units, so "7d" equals 604800000. A setting is stored on the topic even if it equals the default.

## [[user]]

	```
	[[user]]
	name = "billing"
	password_file = "secrets/billing"
	```

*password_file*, *password_env*
	The file or the environment variable that holds the password. A relative path starts in the directory of the declaring file. Without either, the user is kept but never created; its absence is a warning, not a difference.

*mechanisms*
	A list of SCRAM-SHA-256 and SCRAM-SHA-512. By default a new user gets both.

Brokers do not reveal passwords. If you log in by SCRAM, *mq apply* compares each password by a login as that user, with your mechanism. A changed password therefore leaves a failed login in the audit trail. Otherwise the command says that it has not compared them, and *--set-passwords* sets them all.

## [[acl]]

	```
	[[acl]]
	principal = "billing"
	topic = "shop."
	pattern = "prefixed"
	operations = ["Read", "Describe"]
	```

*principal*, *operations*
	Required. *mq-security*(7) lists the operations. The brokers need an authorizer. An Allow that can never match gets a warning, and such a Deny is refused. Under *allow.everyone.if.no.acl.found*, the first ACL on the cluster locks out all other users, so declare your own Alter with it.

*topic*, *group*, *transactional_id*, *cluster = true*
	Exactly one resource. The name "\*" stands for all. Kafka also has *delegation_token* and *token_owner*.

*pattern*, *permission*, *host*
	"literal" or "prefixed"; "allow" or "deny"; "\*", an address or a range. The first value is the default.

## [[quota]]

*user*, *client_id*, *ip*
	Whom the limits apply to: a user, a client id, both, or an address. For the defaults, set *default_user*, *default_client_id* or *default_ip* to true.

The other fields are the limits of *mq-quota-set*(1), such as *producer_byte_rate*.

# DELETING

Removing a line from a file changes nothing by itself. *--prune KIND=PATTERN* deletes what matches and is not declared, so pass all files of that scope in one run. The pattern is a name, a prefix with \* after it, or \* alone. The flag can be repeated. It refuses a file that declares nothing, and the pattern \* if nothing of its kind is declared. It asks before it deletes.

```
$ mq topic create shop.old
created shop.old (1 partition, 1 replica)
$ mq apply shop.toml --prune 'topics=shop.*' --yes
deleted topic shop.old
```

*topics*
	Deletes topics with their records, but no internal ones. \* alone spares names that begin with an underscore.

*settings*
	Resets the undeclared settings of the declared topics that match. Replication throttles and recalls go on.

*users*
	Deletes users, and the mechanisms that a declared list leaves out. It refuses to delete your own login.

*acls*
	Deletes the ACLs of the users that match; User:\* is that principal alone. It refuses to take your own Alter on the cluster, or anyone's if it cannot tell who you are, as with a token. It warns if a resource loses its last ACL under *allow.everyone.if.no.acl.found*.

*quotas*
	Deletes limits by their user, or else by their client id or address. Only \* matches a default.

# AT THE START OF A NODE

	```
	apply.files = ["/etc/mq/shop.toml"]
	apply.topics = "orders:6:3,prices:1:3:compact"
	```

With these settings, a broker creates what is missing before it reports ready. It needs no login for that. It changes nothing that exists, passwords included, and logs each topic that differs. What you delete comes back at the next start unless you also remove its declaration.

An entry of *apply.topics* is NAME:PARTITIONS:REPLICAS, with an optional :CLEANUP.POLICY. Under *--kafka-env*, KAFKA_CREATE_TOPICS sets it.

Give all brokers the same settings, and start those of a new cluster together. Before it creates topics, a broker waits up to 10 seconds for the others, so that the partitions are spread. If there are too few brokers for the replicas, it serves but is not ready; *mq ready* tells why. Start clients after it is ready, or they may create a topic first. With dedicated controllers, state *replicas*, because the default counts only the brokers that have registered.

An invalid file ends the start; *mq serve --check-config* finds that earlier. If the controller refuses an item, a broker without partitions exits, after 5 minutes if waiting can help. A broker with partitions tries for at most 30 seconds, logs the error _apply-failed_ and becomes ready. A node that is only a controller ignores both settings.

# STRIMZI AND TOPICCTL

A file whose name ends with .yaml, .yml or .json may hold any number of these documents, or the list that *kubectl get* prints. For stdin, the content decides. mq names each field and kind that has no effect, such as labels and placement. It applies every document, whichever cluster its labels name.

A Strimzi object is the whole state of its topic or user. A setting, ACL, quota or password that it does not declare is drift: the command names it with the *--prune* that deletes it, and *--dry-run* exits with 6. With *-J*, its action is keep.

*KafkaTopic*
	metadata.name or topicName, partitions, replicas and config. A topic that is annotated as unmanaged or paused is left alone.

*KafkaUser*
	authentication, authorization and quotas. For the types tls and tls-external, the principal is User:CN=NAME, and mq issues no certificate. For scram-sha-512, mq generates no password. It reads a secretKeyRef from the file SECRET/KEY beside the YAML file, or else from a Secret in the same files. Without a secretKeyRef, it takes the key password of a Secret that has the user's name. Or create the user with *mq user add --mechanism SCRAM-SHA-512*.

*topicctl*
	meta.name, partitions, replicationFactor, retentionMinutes and settings.

# LIMITS

A file may have 64 MiB, 32 levels of nesting and 2 million values, counting those that YAML aliases repeat. In TOML each dot and comma counts too, and a line may have 100 dots. Split a file of more than about 50,000 topics.

# SEE ALSO

*mq-apply*(1), *mq-export*(1), *mq-security*(7), *mq.toml*(5)
