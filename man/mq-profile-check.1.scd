mq-profile-check(1)

# NAME

mq-profile-check - check a profile's properties and reach each of its brokers

# SYNOPSIS

*mq profile check* \[_PROFILE_]

# ARGUMENTS

_PROFILE_
	default: what is in force here

# EXAMPLES

*mq profile check staging*
	exit code 0 when all answer

# SEE ALSO

*mq*(1), *mq-profile*(1)
