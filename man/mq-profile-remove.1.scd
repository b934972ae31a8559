mq-profile-remove(1)

# NAME

mq-profile-remove - remove a profile

# SYNOPSIS

*mq profile remove* \[options] _PROFILE_

# DESCRIPTION

The file is written anew, without its comments.

# ARGUMENTS

_PROFILE_
	its name

# OPTIONS

*-y*, *--yes*
	do not ask

*--dry-run*
	check and say what would happen, change nothing

# SEE ALSO

*mq*(1), *mq-profile*(1)
