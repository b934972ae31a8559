mq-profile-show(1)

# NAME

mq-profile-show - show a profile, without its secrets

# SYNOPSIS

*mq profile show* \[_PROFILE_]

# ARGUMENTS

_PROFILE_
	a profile name (default: the one that commands would use here)

# SEE ALSO

*mq*(1), *mq-profile*(1)
