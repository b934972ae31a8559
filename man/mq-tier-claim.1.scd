mq-tier-claim(1)

# NAME

mq-tier-claim - make this cluster the only owner of its objects

# SYNOPSIS

*mq tier claim* \[options]

# DESCRIPTION

Brokers delete nothing in the store after a copy of the cluster has used it, or while two clusters need the same adopted objects. Run this command on the cluster that stays, once the other one is gone for good. It also accepts a new, empty store in place of a lost one. After a rollback of the metadata, it lets the partitions take back the uploads that were lost. The command itself deletes no records, but retention and deletions resume within seconds.

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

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

*mq tier claim --dry-run*
	show which clusters would be overruled

# SEE ALSO

*mq*(1), *mq-tier*(1)
