mq-link-promote(1)

# NAME

mq-link-promote - move the writing of linked topics to this cluster

# SYNOPSIS

*mq link promote* \[options] \[_TOPIC_...]

# DESCRIPTION

The command verifies the copy, compares the access rules, fences the source with an ACL, waits for open transactions and the last records, verifies those, and makes all the topics writable at once. It refuses if the lag is over 10 s. Promote topics together if they share transactions.

If it gives up or is interrupted, it lifts the fence. After a kill, repeat it, or lift the fence with 'mq link return'. For a promoted topic, it restores a fence that was removed.

# ARGUMENTS

_TOPIC_
	topics of one link

# OPTIONS

*--all*
	take all topics of the link

*--unfenced*
	do not fence the source; stop its producers first

*--force*
	promote without the source, and lose what was not copied

*--allow-everyone* true|false
	the source's allow.everyone.if.no.acl.found, if it hides that setting

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

*--link* LINK
	the link whose topics to take, if the cluster has several

*--timeout* TIME
	exit with 3 after this long without progress (default 2m; a bare number is seconds)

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

*mq link promote --all --force --dry-run*
	show what a failover would lose

*mq link promote orders payments*
	switch two topics together

# SEE ALSO

*mq*(1), *mq-link*(1)
