mq-link-delete(1)

# NAME

mq-link-delete - delete a link, and keep its topics as ordinary ones

# SYNOPSIS

*mq link delete* \[options] _LINK_

# DESCRIPTION

The source is not changed, so promoted topics stay fenced there. Topics that were not promoted become writable as they are.

# ARGUMENTS

_LINK_
	the link

# OPTIONS

*--force*
	delete it even if a promotion or a return is unfinished

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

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

# SEE ALSO

*mq*(1), *mq-link*(1)
