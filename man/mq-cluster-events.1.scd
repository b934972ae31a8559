mq-cluster-events(1)

# NAME

mq-cluster-events - show recent changes to brokers, leaders, replicas and topics

# SYNOPSIS

*mq cluster events* \[options]

# DESCRIPTION

Events with the same ENTRY belong to one controller decision, and the first of them is the cause. Each broker keeps its recent events across restarts. The command merges the last 2,000 of each broker.

# OPTIONS

*-n*, *--last* N
	show the newest N events (default: 100 as text, all in other formats)

*--kind* WORD
	show only events whose name contains WORD: broker, leader, isr, unclean, ...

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

*mq cluster events -n 20*
	show the last twenty events

# SEE ALSO

*mq*(1), *mq-cluster*(1)
