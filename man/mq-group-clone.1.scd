mq-group-clone(1)

# NAME

mq-group-clone - create a group with the offsets of another group

# SYNOPSIS

*mq group clone* \[options] _GROUP_ _NAME_

# DESCRIPTION

The clone of a share group is a share group with the same start offsets. It gets every record from there on, also those that the first group has finished. Settings are not copied.

# ARGUMENTS

_GROUP_
	the group id

_NAME_
	the id of the new group

# OPTIONS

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

# EXAMPLES

*mq group clone billing billing-trial*
	test a new consumer from the same position

# SEE ALSO

*mq*(1), *mq-group*(1)
