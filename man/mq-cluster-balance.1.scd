mq-cluster-balance(1)

# NAME

mq-cluster-balance - spread replicas and leaders evenly over the brokers

# SYNOPSIS

*mq cluster balance* \[options]

# DESCRIPTION

Shows each broker's replica and leader counts before and after, asks for confirmation, and moves as few replicas as possible. It balances the number of replicas, not their size. Drained brokers get no new replicas. With --wait, a preferred leader election follows. To review or edit the plan first, use 'mq reassign plan'.

# OPTIONS

*--throttle* BYTES|off
	limit replication to this many bytes per second and broker, such as 50M; stays in effect until changed

*--wait* TIME
	wait up to this long for the reassignment to finish; a bare number is seconds

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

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

*mq cluster balance --throttle 50M --wait 3600*
	spread the load after adding a broker

# SEE ALSO

*mq*(1), *mq-cluster*(1)
