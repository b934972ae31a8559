mq-disk-drain(1)

# NAME

mq-disk-drain - move all replicas off a disk

# SYNOPSIS

*mq disk drain* \[options] _ID_ _PATH_

# DESCRIPTION

The command adds the disk to the broker's cordoned.log.dirs, and moves its replicas to the broker's other disks. It changes nothing if they do not fit. The partitions stay online. The moves continue when the command ends, and after a restart of the broker.

# ARGUMENTS

_ID_
	the node id of the broker

_PATH_
	the disk, as 'mq disk list' shows it

# OPTIONS

*--throttle*, *--rate* BYTES|off
	limit the broker's moves to this many bytes per second, such as 50M; stays in effect until changed

*--wait* TIME
	show progress until the broker's moves end, and exit with 3 after this long; a bare number is seconds

*--dry-run*
	show what would happen without changing anything

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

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
