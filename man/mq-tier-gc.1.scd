mq-tier-gc(1)

# NAME

mq-tier-gc - delete objects that no partition uses

# SYNOPSIS

*mq tier gc* \[options]

# DESCRIPTION

Leaders delete their garbage by themselves. This command also finds what they cannot, such as an upload that arrived after its topic was deleted. It is safe while the cluster runs. Objects of other clusters, of unknown topics and of other programs are only reported.

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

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

*mq tier gc --dry-run*
	list the garbage

# SEE ALSO

*mq*(1), *mq-tier*(1)
