mq-tier-discard(1)

# NAME

mq-tier-discard - delete the uploads that a rollback has lost

# SYNOPSIS

*mq tier discard* \[options] _TOPIC_

# DESCRIPTION

After a rollback of the metadata and a claim of the store, a partition stays stopped if the store has uploads that it cannot take back. This command deletes them, and the partition uploads again. To keep their records, first restore the topic into another cluster and recall it there.

# ARGUMENTS

_TOPIC_
	a tiered topic, or TOPIC:PARTITION

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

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

*mq tier discard orders --dry-run*
	show the stopped partitions and the reasons

# SEE ALSO

*mq*(1), *mq-tier*(1)
