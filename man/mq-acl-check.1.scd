mq-acl-check(1)

# NAME

mq-acl-check - explain whether a user may do something

# SYNOPSIS

*mq acl check* \[options]

# DESCRIPTION

Prints the decision and the rule that makes it. For a denial it also prints the commands that would allow the operation, and exits with 4. It needs Describe on the cluster, and DescribeConfigs to see super.users.

# OPTIONS

*--as*, *--principal* USER
	the principal to check: app or User:app

*--host* ADDRESS
	the client's address, for ACLs that name one

*-J*, *--json*
	print JSON lines

*-t*, *--topic* NAME
	a topic (may be repeated)

*-g*, *--group* ID
	a consumer group (may be repeated)

*--transactional-id* ID
	a transactional id (may be repeated)

*--cluster*
	the cluster

*--operation*, *--op* NAME,...
	Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs, ClusterAction, IdempotentWrite or All (may be repeated)

*--producer*
	Write, Describe and Create on the topics; Write and Describe on the transactional ids

*--consumer*
	Read and Describe on the topics; Read on the groups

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

*mq acl check --as User:app --op write --topic orders*
	may app write to the topic?

*mq acl check --as billing --consumer --topic orders --group billing*
	check all that a consumer needs

# SEE ALSO

*mq*(1), *mq-acl*(1)
