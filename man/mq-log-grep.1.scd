mq-log-grep(1)

# NAME

mq-log-grep - search the record values in log files

# SYNOPSIS

*mq log grep* \[options] _REGEX_ _PATH_...

# DESCRIPTION

The command needs no running broker. It searches compressed batches too, and finds aborted or deleted records that are still on disk. Exits with 3 if nothing matches, and with 10 if anything is corrupt.

# ARGUMENTS

_REGEX_
	a regular expression in RE2 syntax

_PATH_
	a data directory, a partition directory, or one file of a partition

# OPTIONS

*-J*, *--json*
	print records as JSON lines, like 'mq consume -J'

# EXAMPLES

*mq log grep 'id.:42' mq-data/orders-\**
	find the partition and offset of a value

# SEE ALSO

*mq*(1), *mq-log*(1)
