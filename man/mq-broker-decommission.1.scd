mq-broker-decommission(1)

# NAME

mq-broker-decommission - move everything away from a broker, so that it can go for good

# SYNOPSIS

*mq broker decommission* \[options] _ID_

# DESCRIPTION

Drains it (mq broker drain), moves its replicas to the others, rack by rack and where least is held, waits until all are in sync there, and says what to do next: stop the process, then run the command again, which takes the broker off the list. A broker that is dead already is treated alike. It refuses when fewer brokers than a partition has replicas would be left.

Whenever it ends before, running it again goes on. To keep the broker after all: mq reassign cancel --all, mq broker resume ID.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*--wait* SECONDS
	for its replicas to move (default a day)

*-y*, *--yes*
	do not ask

*--dry-run*
	check and say what would happen, change nothing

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

*mq broker decommission 4 --yes*
	twice: before and after its process is stopped

# SEE ALSO

*mq*(1), *mq-broker*(1)
