mq-cluster-health(1)

# NAME

mq-cluster-health - say whether every partition has its leader and replicas

# SYNOPSIS

*mq cluster health* \[options]

# DESCRIPTION

Exits with 10 when something is missing, and names it. While it waits or watches, a cluster that does not answer counts as unhealthy.

# OPTIONS

*--wait* SECONDS
	until it is healthy, at most so long

*--timeout* TIME
	the same with a unit: 60s, 5m

*-e*, *--exit-when-healthy*
	wait until it is healthy (default: at most five minutes)

*-w*, *--watch*
	go on, and print each change

*-J*, *--json*
	JSON lines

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

*mq cluster health --wait 60*
	behind a restart

# SEE ALSO

*mq*(1), *mq-cluster*(1)
