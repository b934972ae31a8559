mq-tier-status(1)

# NAME

mq-tier-status - show which records are in the store and which are local

# SYNOPSIS

*mq tier status* \[options] \[_TOPIC_...]

# DESCRIPTION

The store has the offsets from START to before TIERED END. The leader's disk has those from LOCAL START to before END. LAG BYTES are sealed segments that wait for their upload. The command works while the store is unreachable, and shows why uploads or reads fail.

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

*mq tier status*
	show all tiered partitions

# SEE ALSO

*mq*(1), *mq-tier*(1)
