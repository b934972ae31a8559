mq-debug-bundle(1)

# NAME

mq-debug-bundle - pack the state of the cluster and this machine into one archive

# SYNOPSIS

*mq debug bundle* \[options]

# DESCRIPTION

Health, quorum, settings and metrics of each broker, transactions, topics and groups (200 of each in detail); of this machine the configuration, 10,000 lines of log, memory and disks. index.txt has each command and its exit code. Exit code 10: it is written, but brokers could not be asked.

It holds no records. Values under names such as password, secret or token, passwords in URLs and private keys are taken out. Names of hosts, topics and groups stay: look into it before you send it.

# OPTIONS

*-o*, *--output* FILE
	or - for stdout (default mq-bundle-TIME.tar.gz)

*--config* FILE
	the node's settings (default /etc/mq/mq.toml)

*--log* FILE
	the node's log (default: the journal of the service)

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

*mq debug bundle -o report.tar.gz && tar tf report.tar.gz*
	for a bug report

# SEE ALSO

*mq*(1), *mq-debug*(1)
