mq-reassign-apply(1)

# NAME

mq-reassign-apply - start the reassignments of a plan

# SYNOPSIS

*mq reassign apply* \[options] \[_FILE_]

# DESCRIPTION

The plan is JSON from 'mq reassign plan' or kafka-reassign-partitions, or written by hand. New replicas are added first. The old ones are removed once the new ones are in sync. A reassignment that is already in progress for a partition is replaced. Applying a plan again skips the partitions that are done. Paths in "log\_dirs" choose the disks of the replicas.

With --wait, the command exits with 3 if the time runs out; the reassignment continues. It exits with 6 if the reassignment was canceled or replaced meanwhile.

# ARGUMENTS

_FILE_
	the plan (default: stdin)

# OPTIONS

*--throttle* BYTES|off
	limit replication to this many bytes per second and broker, such as 50M; stays in effect until changed

*--wait* TIME
	wait up to this long for the reassignment to finish; a bare number is seconds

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

*mq reassign apply plan.json --wait 3600*
	apply a plan and wait up to an hour for it

# SEE ALSO

*mq*(1), *mq-reassign*(1)
