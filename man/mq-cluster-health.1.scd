mq-cluster-health(1)

# NAME

mq-cluster-health - check the quorum, the brokers and every partition

# SYNOPSIS

*mq cluster health* \[options]

# DESCRIPTION

The cluster is healthy if every voter of the controller quorum works, every broker responds and reports no problem, and every partition has a leader and all replicas in sync. Otherwise the command lists what is wrong and exits with 10. 'mq help health' explains each condition.

With --wait or --watch, a cluster that does not respond counts as unhealthy. Text output shows ten entries of each list; -J prints all of them.

# OPTIONS

*--wait* TIME
	wait up to this long for a healthy cluster: 60 (seconds), 5m

*--timeout* TIME
	like --wait, but a bare number is milliseconds

*-e*, *--exit-when-healthy*
	wait until the cluster is healthy (default limit: five minutes)

*-w*, *--watch*
	keep checking and print each change

*-J*, *--json*
	print JSON lines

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

*mq cluster health --wait 60*
	wait up to a minute after a restart

# SEE ALSO

*mq*(1), *mq-cluster*(1)
