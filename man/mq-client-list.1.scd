mq-client-list(1)

# NAME

mq-client-list - list the clients that are connected to the brokers

# SYNOPSIS

*mq client list* \[options]

# DESCRIPTION

Without Describe on the cluster, the list has only the user's own clients. Apache Kafka cannot list its clients.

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

# EXAMPLES

*mq client list*
	show each client id with its user, addresses and library

# SEE ALSO

*mq*(1), *mq-client*(1)
