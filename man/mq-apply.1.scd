mq-apply(1)

# NAME

mq-apply - bring topics, users, ACLs and quotas to what files declare

# SYNOPSIS

*mq apply* \[options] _FILE_...

# DESCRIPTION

Reads TOML, Strimzi's KafkaTopic and KafkaUser, and topicctl's topics; 'mq help declarations' describes them. The command checks all changes before it makes the first one, and prints a line for each. It leaves alone what the files do not mention, unless --prune covers it. What a Strimzi object no longer declares is shown as drift. It asks before a deletion, and before a change that can delete records.

With --dry-run it exits with 6 if the cluster differs, and with 0 if not. An invalid file gives 2, and a change that cannot be made gives 1.

# ARGUMENTS

_FILE_
	one or more files or directories; - is stdin

# OPTIONS

*--dry-run*
	show what would happen without changing anything

*--prune* KIND=PATTERN
	delete undeclared topics, settings, users, acls or quotas that match a name, PREFIX\* or \* (may be repeated)

*--max-replicas* N
	lower the declared replicas to N, as for a test cluster

*--set-passwords*
	set the declared passwords without comparing them

*-y*, *--yes*
	do not ask for confirmation

*-J*, *--json*
	print JSON lines

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq apply cluster.toml*
	create and change what the file declares

*mq apply cluster.toml --dry-run*
	check that the cluster has not drifted

*mq apply cluster.toml --prune 'topics=shop.\*'*
	also delete the other topics that begin with shop.

# SEE ALSO

*mq*(1)
