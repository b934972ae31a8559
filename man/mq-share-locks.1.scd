mq-share-locks(1)

# NAME

mq-share-locks - show which member of a share group holds which records

# SYNOPSIS

*mq share locks* \[options] _GROUP_

# DESCRIPTION

Each row is a range of records that were delivered and are not finished. The oldest 1,000 are shown. A member holds an acquired record. An available one waits for its next attempt, and an archiving one for its dead letter. DUE IN is the time until the lock or the back-off ends.

A partition that no member reads may be left out. Apache Kafka cannot list its locks.

# ARGUMENTS

_GROUP_
	the share group

# OPTIONS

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

*mq*(1), *mq-share*(1)
