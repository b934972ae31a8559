mq-topic-count(1)

# NAME

mq-topic-count - count the records of a topic

# SYNOPSIS

*mq topic count* \[options] _TOPIC_

# DESCRIPTION

It reads them, so the number is exact: what is compacted away or aborted and the markers of transactions do not count. mq topic offsets gives an upper bound at once.

# ARGUMENTS

_TOPIC_
	the topic

# OPTIONS

*-o*, *--offset* RANGE
	only this part (mq help offsets)

*-p*, *--partition* N,...
	only these partitions (may be repeated)

*--key* GLOB|re:RE
	only records with such a key (may be repeated)

*--header* NAME\[=GLOB]
	only records with such a header (may be repeated)

*--grep* RE
	only values in which this is found (RE2) (may be repeated)

*--jq-lite* PATH=VALUE
	only JSON values that have this: .items\[0].id=7 (may be repeated)

*--not*
	only the records that the filters together leave out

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

*mq topic count orders -o @-1h*
	those of the last hour

# SEE ALSO

*mq*(1), *mq-topic*(1)
