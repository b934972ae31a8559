mq-config-diff(1)

# NAME

mq-config-diff - show which values of a file are not in force

# SYNOPSIS

*mq config diff* \[options] _FILE_

# DESCRIPTION

Values are compared as text, secrets not at all. Exit code 6: some differ.

# ARGUMENTS

_FILE_
	KEY=VALUE lines and \# comments; - is stdin

# OPTIONS

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

*-t*, *--topic* TOPIC
	of this topic

*--broker* ID
	of this broker

*--all-brokers*
	the cluster-wide default of all brokers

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

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
