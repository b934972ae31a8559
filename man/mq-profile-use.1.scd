mq-profile-use(1)

# NAME

mq-profile-use - choose the profile for commands that name none

# SYNOPSIS

*mq profile use* \[options] \[_PROFILE_]

# ARGUMENTS

_PROFILE_
	its name, or - for the one before

# OPTIONS

*--none*
	use no profile

*--dry-run*
	check and say what would happen, change nothing

# EXAMPLES

*mq profile use staging*
	from now on

*mq profile use -*
	and back

# SEE ALSO

*mq*(1), *mq-profile*(1)
