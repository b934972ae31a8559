mq-link-create(1)

# NAME

mq-link-create - start copying topics, groups, ACLs and quotas from another cluster

# SYNOPSIS

*mq link create* \[options] _LINK_

# DESCRIPTION

Every broker's file needs the table \[link.NAME]. A pattern must match a whole name, and also selects what the source creates later. The link never takes over a topic that exists here. For a link that exists, the command replaces all of these flags.

# ARGUMENTS

_LINK_
	the NAME of the table

# OPTIONS

*--topics* REGEX
	copy these topics (may be repeated)

*--exclude* REGEX
	leave these topics out (may be repeated)

*--groups* REGEX
	copy the offsets of these groups (default: all) (may be repeated)

*--no-groups*
	copy no group offsets

*--no-acls*
	copy no ACLs

*--rate* SIZE
	the bytes per second that each broker may copy

*--dry-run*
	show what would happen without changing anything

*-J*, *--json*
	print JSON lines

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

*mq link create old --topics '.\*' --dry-run*
	show whether the source will work, and what would be copied

*mq link create old --topics '.\*' --rate 50M*
	copy everything, at a limited rate

# SEE ALSO

*mq*(1), *mq-link*(1)
