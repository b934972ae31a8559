mq-profile-add(1)

# NAME

mq-profile-add - save brokers and client properties under a name

# SYNOPSIS

*mq profile add* \[options] _NAME_

# DESCRIPTION

Other users of this machine can see a command line, so add passwords with 'mq profile edit'.

# ARGUMENTS

_NAME_
	the name of the new profile

# OPTIONS

*-b*, *--brokers* HOST:PORT,...
	the bootstrap brokers

*-X*, *--property* KEY=VALUE
	a client property (may be repeated)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*--dry-run*
	show what would happen without changing anything

# EXAMPLES

*mq profile add laptop -b localhost:9092 -X client.id=anna*
	create a profile for use with --profile laptop

# SEE ALSO

*mq*(1), *mq-profile*(1)
