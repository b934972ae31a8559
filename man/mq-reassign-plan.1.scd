mq-reassign-plan(1)

# NAME

mq-reassign-plan - say which replicas should move where, as JSON for mq reassign apply

# SYNOPSIS

*mq reassign plan* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

Without a flag the replicas and leaders of all topics are evened out over the brokers that are alive. The replicas of a partition go to as many racks as there are. As little as possible moves: what may stay stays. A replica on a broker that is not alive stays, too, unless --away or --to says otherwise.

The plan is the JSON of kafka-reassign-partitions and can be edited; what each broker holds before and after goes to stderr. Nothing is changed.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--away* ID,...
	brokers that hold nothing of it then

*--to* ID,...
	the only brokers that hold any of it then, evenly

*--replicas* N
	so many replicas of each partition

*--balance*
	even out the others, too, with --away and --replicas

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

*mq reassign plan --away 3 > plan.json*
	before broker 3 goes for good

*mq reassign plan | mq reassign apply --wait 3600*
	after a broker was added

*mq reassign plan orders --replicas 3 | mq reassign apply*
	more copies of one topic

# SEE ALSO

*mq*(1), *mq-reassign*(1)
