mq-link-return(1)

# NAME

mq-link-return - give promoted topics back to their source

# SYNOPSIS

*mq link return* \[options] \[_TOPIC_...]

# DESCRIPTION

The command waits until the topics' groups have no members, makes the topics read-only, and sends the new records and the group offsets to the source. Kafka gets the committed records from a producer, so their offsets can shift. A source that is mq, and has a table \[link.NAME] for this cluster, copies them exactly; this cluster then follows it again.

If it gives up or is interrupted, the topics become writable here again; a repetition sends only the rest. For a topic that is not promoted, it only lifts the fence.

# ARGUMENTS

_TOPIC_
	topics of one link

# OPTIONS

*--all*
	take all topics of the link

*--as-producer*
	treat the source as Kafka

*--force*
	accept missing tombstones, records that are sent twice, and late writes; a source that is not Kafka sets those aside

*--cancel*
	make returning topics writable again, and fence the source unless --force is given

*--dry-run*
	show what would happen without changing anything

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

# SEE ALSO

*mq*(1), *mq-link*(1)
