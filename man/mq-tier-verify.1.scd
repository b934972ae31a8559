mq-tier-verify(1)

# NAME

mq-tier-verify - download a topic's objects and check them

# SYNOPSIS

*mq tier verify* \[options] \[_TOPIC_...]

# DESCRIPTION

A broker reads every object and compares its checksums and offsets with the manifest. The download counts against remote.log.manager.fetch.max.bytes.per.second. Each missing or damaged object is named on stderr, and the exit code is then 10. Put such an object back from a backup or an earlier version, or give up the records up to its end with mq topic trim.

# ARGUMENTS

_TOPIC_
	TOPIC, or TOPIC:0,3 for some of its partitions (default: all tiered topics)

# OPTIONS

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

*mq tier verify orders*
	check all tiered records of a topic

# SEE ALSO

*mq*(1), *mq-tier*(1)
