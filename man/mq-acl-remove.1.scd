mq-acl-remove(1)

# NAME

mq-acl-remove - remove ACLs

# SYNOPSIS

*mq acl remove* \[options]

# DESCRIPTION

Takes the flags of 'mq acl add'; a flag that is left out matches everything. The command lists the matching ACLs and asks before it removes them. It exits with 3 if none matches.

# OPTIONS

*--principal*, *--user* USER
	the principal of rules of both kinds (may be repeated)

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

*--allow-principal*, *--allow* USER
	the principal of Allow rules: app, User:app, or '\*' for all (may be repeated)

*--deny-principal*, *--deny* USER
	the principal of Deny rules (may be repeated)

*--allow-host* ADDRESS
	the client address of the Allow rules, or a range such as 10.0.0.0/24 (may be repeated)

*--deny-host* ADDRESS
	the client address or range of the Deny rules (may be repeated)

*--prefix*
	the names of the resources are prefixes

*--resource-pattern-type* TYPE
	literal or prefixed; to select ACLs, also any or match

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

*mq acl remove --allow-principal app --producer --topic orders*
	undo an 'mq acl add'

*mq acl remove --principal app --yes*
	remove all ACLs of a user

# SEE ALSO

*mq*(1), *mq-acl*(1)
