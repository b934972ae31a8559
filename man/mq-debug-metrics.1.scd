mq-debug-metrics(1)

# NAME

mq-debug-metrics - print the metrics of a broker that has http.listen

# SYNOPSIS

*mq debug metrics* \[options]

# OPTIONS

*--broker* ID
	which, where there are several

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

*mq*(1), *mq-debug*(1)
