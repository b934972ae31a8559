mq-profile-check(1)

# NAME

mq-profile-check - validate a profile and connect to each of its brokers

# SYNOPSIS

*mq profile check* \[_PROFILE_]

# ARGUMENTS

_PROFILE_
	a profile name (default: the one that commands would use here)

# EXAMPLES

*mq profile check staging*
	exits with 0 if every broker responds

# SEE ALSO

*mq*(1), *mq-profile*(1)
