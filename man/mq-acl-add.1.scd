mq-acl-add(1)

# NAME

mq-acl-add - allow or deny operations

# SYNOPSIS

*mq acl add* \[options]

# DESCRIPTION

Adds one ACL for each combination of principal, host, resource and operation. A Deny wins over an Allow. The name '\*' stands for all resources of its type. 'mq help security' lists what each request needs.

# OPTIONS

*--principal*, *--user* USER
	the same as --allow-principal, from any address (may be repeated)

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

*mq acl add --allow-principal app --producer --topic orders*
	let app write to a topic

*mq acl add --allow-principal billing --consumer --topic orders --group billing*
	let billing read it in a group

*mq acl add --deny-principal '\*' --operation Delete --prefix --topic prod.*
	protect the topics that begin with prod.

# SEE ALSO

*mq*(1), *mq-acl*(1)
