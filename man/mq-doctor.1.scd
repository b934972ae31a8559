mq-doctor(1)

# NAME

mq-doctor - diagnose a cluster and suggest fixes

# SYNOPSIS

*mq doctor* \[options]

# DESCRIPTION

Lists the advertised address of each broker and whether it is reachable from this machine. Then checks controllers, brokers, disks, coordinators, partitions, topics, settings, clocks and versions. A PROBLEM means that something does not work, or would stop working with one more failure. A warning is a risk or an unusual state. The problems that 'mq explain' finds in groups, transactions and clients are warnings here. 'mq help health' explains the conditions that brokers report.

The command changes nothing. It exits with 10 if there is a problem, and with 0 if there are only warnings.

# OPTIONS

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

# EXAMPLES

*mq doctor -b broker.example.org:9092*
	find out why clients cannot use this cluster

# SEE ALSO

*mq*(1)
