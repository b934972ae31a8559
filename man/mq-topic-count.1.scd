mq-topic-count(1)

# NAME

mq-topic-count - count the records of a topic

# SYNOPSIS

*mq topic count* \[options] _TOPIC_

# DESCRIPTION

The command reads every record, so the count is exact. Records removed by compaction, aborted records and transaction markers are not counted. For a quick upper bound, use mq topic offsets.

# ARGUMENTS

_TOPIC_
	the topic to read

# OPTIONS

*-o*, *--offset* RANGE
	read only this range (mq help offsets)

*-p*, *--partition* N,...
	read only these partitions (may be repeated)

*--key* GLOB|re:RE
	only records whose key matches (may be repeated)

*--header* NAME\[=GLOB]
	only records with this header, optionally with a matching value (may be repeated)

*--grep* RE
	only records whose value contains a match of this RE2 expression (may be repeated)

*--jq-lite* PATH=VALUE
	only records whose JSON value has VALUE at PATH: .items\[0].id=7 (may be repeated)

*--not*
	invert the filters: only records that do not pass all of them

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

*mq topic count orders -o @-1h*
	count the records of the last hour

# SEE ALSO

*mq*(1), *mq-topic*(1)
