mq-txn-list(1)

# NAME

mq-txn-list - list transactional ids and how far the transaction of each is

# SYNOPSIS

*mq txn list* \[options]

# OPTIONS

*--state* STATE
	only in this state: Ongoing, CompleteCommit, ... (may be repeated)

*--older-than* SECONDS
	only those that began longer ago

*--pattern* REGEX
	only ids that it matches as a whole

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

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

*mq txn list --state Ongoing --older-than 60*
	what has been open for more than a minute

# SEE ALSO

*mq*(1), *mq-txn*(1)
