mq-leader-hot(1)

# NAME

mq-leader-hot - show the busiest partitions with their rates

# SYNOPSIS

*mq leader hot* \[options]

# DESCRIPTION

Bytes per second from producers and to consumers over about the last ten seconds, and each one's share of the whole cluster's. The controller moves leaders away from a hot broker by itself (leader.hot.bytes.per.second); one partition that is too much for any broker needs other keys.

# OPTIONS

*-n*, *--top* N
	so many (default 20)

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	where to ask first (default: $MQ\_BROKERS, a profile, localhost:9092)

*--request-timeout* MS
	for a connection and for each answer (default 10000)

*--profile* PROFILE
	take brokers and properties from it (mq help profiles)

*-X*, *--property* KEY=VALUE
	a property of the client; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show each request on stderr

# EXAMPLES

*mq leader hot -n 5*
	the five busiest

# SEE ALSO

*mq*(1), *mq-leader*(1)
