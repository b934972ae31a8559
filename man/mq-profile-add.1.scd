mq-profile-add(1)

# NAME

mq-profile-add - save brokers and properties under a name

# SYNOPSIS

*mq profile add* \[options] _NAME_

# DESCRIPTION

Other users can see a command line: write passwords with mq profile edit.

# ARGUMENTS

_NAME_
	of the new profile

# OPTIONS

*-b*, *--brokers* HOST:PORT,...
	where to ask first

*-X*, *--property* KEY=VALUE
	a property of the client (may be repeated)

*--dry-run*
	check and say what would happen, change nothing

# EXAMPLES

*mq profile add laptop -b localhost:9092 -X client.id=anna*
	then --profile laptop means this

# SEE ALSO

*mq*(1), *mq-profile*(1)
