mq-profile-use(1)

# NAME

mq-profile-use - choose the default profile

# SYNOPSIS

*mq profile use* \[options] \[_PROFILE_]

# ARGUMENTS

_PROFILE_
	a profile name, or - for the previous default

# OPTIONS

*--none*
	use no profile

*--dry-run*
	show what would happen without changing anything

# EXAMPLES

*mq profile use staging*
	make staging the default

*mq profile use -*
	switch back to the previous default

# SEE ALSO

*mq*(1), *mq-profile*(1)
