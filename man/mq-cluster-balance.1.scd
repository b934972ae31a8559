mq-cluster-balance(1)

# NAME

mq-cluster-balance - even out replicas and leaders over the brokers

# SYNOPSIS

*mq cluster balance* \[options]

# DESCRIPTION

Shows what each broker holds before and after, asks, and moves as little as it can; it counts replicas, not bytes. Drained brokers get none. With --wait the preferred leaders are elected at the end. For a plan to look at and edit there is mq reassign plan.

# OPTIONS

*--throttle* BYTES|off
	per second, to and from each broker, such as 50M; holds for all moves until it is changed

*--wait* SECONDS
	until all have moved, at most so long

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

*mq cluster balance --throttle 50M --wait 3600*
	after a broker was added

# SEE ALSO

*mq*(1), *mq-cluster*(1)
