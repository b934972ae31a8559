mq-broker-drain(1)

# NAME

mq-broker-drain - let others lead what a broker leads

# SYNOPSIS

*mq broker drain* \[options] _ID_

# DESCRIPTION

For as long as it is drained it leads nothing that another in-sync replica can lead, and keeps its replicas. Exits with 3 when some of it nobody else can lead.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*--wait* SECONDS
	for that to be so (default 10)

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

*mq broker drain 2*
	before its machine is taken away

# SEE ALSO

*mq*(1), *mq-broker*(1)
