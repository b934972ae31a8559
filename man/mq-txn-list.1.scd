mq-txn-list(1)

# NAME

mq-txn-list - list transactional ids and their states

# SYNOPSIS

*mq txn list* \[options]

# OPTIONS

*--state* STATE
	list only ids in this state: Ongoing, CompleteCommit, ... (may be repeated)

*--older-than* TIME
	list only transactions older than this; a bare number is seconds

*--pattern* REGEX
	list only ids that match this regular expression completely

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

*mq txn list --state Ongoing --older-than 60*
	list transactions that have been open for more than a minute

# SEE ALSO

*mq*(1), *mq-txn*(1)
