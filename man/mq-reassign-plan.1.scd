mq-reassign-plan(1)

# NAME

mq-reassign-plan - print a reassignment plan as JSON

# SYNOPSIS

*mq reassign plan* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

Without options, the plan spreads the replicas and leaders of all topics evenly over the online brokers. It places the replicas of a partition in as many racks as possible, and moves as few replicas as possible. A replica on a broker that is down stays there, unless --away or --to excludes that broker.

The plan has the JSON format of kafka-reassign-partitions. You can edit it before you pass it to 'mq reassign apply'. Each broker's counts before and after go to stderr. The command changes nothing.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--away* ID,...
	move all replicas off these brokers

*--to* ID,...
	spread the replicas evenly over these brokers only

*--replicas*, *--replication-factor* N
	change the replication factor to N

*--balance*
	with --away or --replicas: also balance the other replicas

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

*mq reassign plan --away 3 > plan.json*
	plan to empty broker 3

*mq reassign plan | mq reassign apply --wait 3600*
	spread the load after adding a broker

*mq reassign plan orders --replicas 3 | mq reassign apply*
	raise the replication factor of one topic

# SEE ALSO

*mq*(1), *mq-reassign*(1)
