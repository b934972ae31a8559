mq-profile-remove(1)

# NAME

mq-profile-remove - remove a profile

# SYNOPSIS

*mq profile remove* \[options] _PROFILE_

# DESCRIPTION

The profiles file is rewritten, and its comments are lost.

# ARGUMENTS

_PROFILE_
	a profile name

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

# SEE ALSO

*mq*(1), *mq-profile*(1)
