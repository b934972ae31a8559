mq-log-grep(1)

# NAME

mq-log-grep - print the records on disk whose value matches

# SYNOPSIS

*mq log grep* \[options] _REGEX_ _PATH_...

# DESCRIPTION

Needs no broker. Looks into compressed batches, and also finds what was aborted or trimmed but still lies there. Exit code 3: nothing matched, 10: something was damaged.

# ARGUMENTS

_REGEX_
	in the syntax of RE2

_PATH_
	a data directory, a partition's directory, or one file of it

# OPTIONS

*-J*, *--json*
	as mq consume -J

# EXAMPLES

*mq log grep 'id.:42' mq-data/orders-\**
	where a value is stored

# SEE ALSO

*mq*(1), *mq-log*(1)
