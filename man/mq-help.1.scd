mq-help(1)

# NAME

mq-help - explain a command, or what commands have in common

# SYNOPSIS

*mq help* \[_NAME_...]

# ARGUMENTS

_NAME_
	such as 'topic create' or 'offsets'

# SEE ALSO

*mq*(1)
