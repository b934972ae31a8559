mq-disk-resume(1)

# NAME

mq-disk-resume - let a drained disk take replicas again

# SYNOPSIS

*mq disk resume* \[options] _ID_ _PATH_

# DESCRIPTION

No replica moves back until you run 'mq disk balance'.

# ARGUMENTS

_ID_
	the node id of the broker

_PATH_
	the disk, as 'mq disk list' shows it

# OPTIONS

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

# SEE ALSO

*mq*(1), *mq-disk*(1)
