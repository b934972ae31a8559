mq-cluster-events(1)

# NAME

mq-cluster-events - show what has happened to brokers, leaders, replicas and topics, and why

# SYNOPSIS

*mq cluster events* \[options]

# DESCRIPTION

Events with the same ENTRY were one decision of the controller, and the first of them is its cause. Each broker remembers the last 2,000 since its start; all brokers are asked.

# OPTIONS

*-n*, *--last* N
	so many of the newest (default 100)

*--kind* WORD
	only events with this in their name: broker, leader, isr, unclean, ...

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

*mq cluster events -n 20*
	the last twenty

# SEE ALSO

*mq*(1), *mq-cluster*(1)
