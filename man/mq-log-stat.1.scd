mq-log-stat(1)

# NAME

mq-log-stat - count the segments, batches and records of each partition

# SYNOPSIS

*mq log stat* \[options] _PATH_...

# DESCRIPTION

Needs no broker, and reads every segment whole. What was aborted or trimmed counts while it lies there; damaged batches do not, and make the exit code 10.

# ARGUMENTS

_PATH_
	a data directory, a partition's directory, or one file of it

# OPTIONS

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

# EXAMPLES

*mq log stat mq-data*
	what takes the room, and how well producers batch

# SEE ALSO

*mq*(1), *mq-log*(1)
