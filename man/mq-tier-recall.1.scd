mq-tier-recall(1)

# NAME

mq-tier-recall - copy a topic's records back to the brokers and stop tiering it

# SYNOPSIS

*mq tier recall* \[options] _TOPIC_

# DESCRIPTION

Every replica downloads the tiered records, so all must be running and have the disk space. Then the objects are deleted, and the command sets remote.storage.enable=false. Clients are not interrupted. If the command is stopped, the brokers continue; run it again to finish.

# ARGUMENTS

_TOPIC_
	a tiered topic

# OPTIONS

*--wait* DURATION
	exit with 3 after this time (default: wait until done)

*--dry-run*
	show what would happen without changing anything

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

*mq tier recall orders*
	make a topic local again

# SEE ALSO

*mq*(1), *mq-tier*(1)
