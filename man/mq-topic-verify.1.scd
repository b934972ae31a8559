mq-topic-verify(1)

# NAME

mq-topic-verify - read every replica, check its checksums and compare it with the others

# SYNOPSIS

*mq topic verify* \[options] _TOPIC\[:N,...]_...

# DESCRIPTION

All that was committed when a partition's turn comes is compared byte by byte; of a compacted topic, which each replica cleans in its own time, checksums and leader epochs. Exits with 10 when a replica is damaged, differs, is behind or cannot be read.

A broker at which a damaged batch is found mends it from another replica within seconds: run the command again. A replica that differs is copied anew when its directory is removed while its broker is stopped.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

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

*mq topic verify orders*
	all its partitions

# SEE ALSO

*mq*(1), *mq-topic*(1)
