mq-help(1)

# NAME

mq-help - show help for a command or a topic

# SYNOPSIS

*mq help* \[_NAME_...]

# ARGUMENTS

_NAME_
	a command such as 'topic create', or a topic such as 'offsets'

# SEE ALSO

*mq*(1)
