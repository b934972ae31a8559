mq-quarantine-restore(1)

# NAME

mq-quarantine-restore - produce the records that were set aside again

# SYNOPSIS

*mq quarantine restore* \[options] _PATH_

# DESCRIPTION

The records are appended to the partition with the same number, and get new offsets. They keep their order, key, headers and timestamp. Aborted and unfinished transactions are left out. The files stay. PATH may also be the directory of a damaged partition. The command exits with 10 if it leaves out damaged batches or unfinished transactions.

The command does not detect duplicates, and several replicas may have set the same records aside. In a compacted topic, a restored record replaces a newer one with the same key. Retention counts from the old timestamps. Use --to to compare first.

# ARGUMENTS

_PATH_
	a directory that 'mq quarantine list' shows

# OPTIONS

*--to* TOPIC
	an existing topic (default: the one that the records came from)

*--from* OFFSET
	leave out the records before this offset (default: the log start)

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

# SEE ALSO

*mq*(1), *mq-quarantine*(1)
