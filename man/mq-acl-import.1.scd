mq-acl-import(1)

# NAME

mq-acl-import - add the ACLs of a file

# SYNOPSIS

*mq acl import* \[options] \[_FILE_]

# DESCRIPTION

Each line is a JSON object with permission, principal, operation, resourceType and resourceName. The field host defaults to \*, and patternType to Literal. Each new ACL is checked as by 'mq acl add' before anything changes.

# ARGUMENTS

_FILE_
	the output of 'mq acl export' (default: stdin)

# OPTIONS

*--replace*
	also remove the ACLs that are not in the file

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

*mq acl import acls.jsonl --replace --dry-run*
	show how the cluster differs from the file

# SEE ALSO

*mq*(1), *mq-acl*(1)
