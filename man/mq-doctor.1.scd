mq-doctor(1)

# NAME

mq-doctor - look at a cluster from here, and say what is wrong and what to do

# SYNOPSIS

*mq doctor* \[options]

# DESCRIPTION

First what clients are told there, and whether they can follow it from this machine; then what does not work (PROBLEM), or is not as it should be (warning): controllers, brokers, disks, partitions, topics, clocks, versions. Changes nothing. Exits with 10 when there is a problem; warnings alone exit with 0.

# OPTIONS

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

*mq doctor -b broker.example.org:9092*
	why can no client work with it?

# SEE ALSO

*mq*(1)
