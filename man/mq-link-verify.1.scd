mq-link-verify(1)

# NAME

mq-link-verify - compare linked topics with their source

# SYNOPSIS

*mq link verify* \[options] \[_TOPIC_...]

# DESCRIPTION

Each leader reads both clusters, and compares the SHA-256 of every batch that both still have. In a compacted topic it compares the committed records, and the last value of each key. The next run continues where this one ended.

Without topics, the command takes all that are not promoted. It exits with 10 if it finds a difference.

# ARGUMENTS

_TOPIC_
	topics of one link

# OPTIONS

*--full*
	also compare the records that were verified before

*--link* LINK
	the link whose topics to take, if the cluster has several

*--timeout* TIME
	exit with 3 after this long without progress (default 2m; a bare number is seconds)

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

*mq link verify*
	compare what is new in all topics

*mq link verify orders --full*
	compare one topic from its start

# SEE ALSO

*mq*(1), *mq-link*(1)
