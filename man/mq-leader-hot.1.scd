mq-leader-hot(1)

# NAME

mq-leader-hot - show the partitions with the most traffic

# SYNOPSIS

*mq leader hot* \[options]

# DESCRIPTION

IN and OUT are the bytes per second produced and consumed over about the last ten seconds. PERCENT is the partition's share of the cluster's traffic.

The controller moves leaders off a busy broker automatically (leader.hot.bytes.per.second). If a single partition is too busy for any broker, spread its records over more keys.

# OPTIONS

*-n*, *--top* N
	show N partitions (default: 20 as text, all in other formats)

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

*mq leader hot -n 5*
	show the five busiest partitions

# SEE ALSO

*mq*(1), *mq-leader*(1)
