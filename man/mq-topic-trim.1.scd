mq-topic-trim(1)

# NAME

mq-topic-trim - delete the oldest records of a topic

# SYNOPSIS

*mq topic trim* \[options] _TOPIC_

# DESCRIPTION

The remaining records keep their offsets. The deletion cannot be undone. Brokers reject it for a topic whose cleanup.policy is only compact, unless tiered storage has lost the records.

One partition whose last replica is damaged can be trimmed to an offset behind the damage, and is then served again (mq help recovery).

# ARGUMENTS

_TOPIC_
	TOPIC, or TOPIC:0,3 for some of its partitions

# OPTIONS

*--before* POINT
	the first record to keep (mq help offsets)

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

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

*mq topic trim orders --before @-7d --dry-run*
	show what would be deleted to keep one week

*mq topic trim orders:0 --before -3 --yes*
	keep the last three records of partition 0

# SEE ALSO

*mq*(1), *mq-topic*(1)
