mq-share-redrive(1)

# NAME

mq-share-redrive - produce the dead letters of a share group to their source again

# SYNOPSIS

*mq share redrive* \[options] _GROUP_

# DESCRIPTION

Appends each dead letter of the group to the partition that it came from, as a new record with the same key, value and headers. Every other reader of that topic sees the new record too. If the letter has no copy of the record, the command reads the original. If that is deleted as well, or the record at its offset is over a minute newer than the letter, the command names the letter, goes on, and exits with 1. It does the same with a copy that differs from the original, which another producer may have written, and with a record that its topic refuses even when it is compressed.

The letters stay in their topic. The share group GROUP.redrive remembers which ones are done, so the next run takes only new ones. A run that is killed, or two runs at once, may produce a record twice.

# ARGUMENTS

_GROUP_
	the share group whose records failed

# OPTIONS

*--from* TOPIC
	the dead-letter topic (default: the group's errors.deadletterqueue.topic.name)

*-o*, *--offset* RANGE
	take this range of that topic, done or not, and remember nothing (mq help offsets)

*--force*
	take a copy that differs from the original, or an original that is newer than its letter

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
	set a librdkafka property, overriding flags; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	print librdkafka's log to stderr

# SEE ALSO

*mq*(1), *mq-share*(1)
