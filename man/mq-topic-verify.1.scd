mq-topic-verify(1)

# NAME

mq-topic-verify - verify the checksums of all replicas and compare the replicas

# SYNOPSIS

*mq topic verify* \[options] _TOPIC\[:N,...]_...

# DESCRIPTION

Reads the committed records of each replica from its broker and compares them byte by byte. Replicas of a compacted topic are compacted independently, so only their checksums and leader epochs are checked. Exits with 10 if a replica is corrupt, differs, lags or cannot be read.

A broker repairs a corrupt batch from another replica within seconds, so run the command again. To rebuild a replica that differs, stop its broker, move the partition's directory out of the data directory and start the broker. Keep that copy until the replica is in sync.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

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

*mq topic verify orders*
	verify all partitions of a topic

# SEE ALSO

*mq*(1), *mq-topic*(1)
