mq-log-stat(1)

# NAME

mq-log-stat - count the segments, batches and records of each partition

# SYNOPSIS

*mq log stat* \[options] _PATH_...

# DESCRIPTION

The command needs no running broker. It reads every segment completely. Aborted and deleted records count as long as they are on disk. Corrupt batches are not counted and make the command exit with 10.

# ARGUMENTS

_PATH_
	a data directory, a partition directory, or one file of a partition

# OPTIONS

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

# EXAMPLES

*mq log stat mq-data*
	see which partitions use the space and how well producers batch

# SEE ALSO

*mq*(1), *mq-log*(1)
