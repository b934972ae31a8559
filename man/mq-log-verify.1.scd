mq-log-verify(1)

# NAME

mq-log-verify - check every checksum, offset and index of a log

# SYNOPSIS

*mq log verify* \[options] _PATH_...

# DESCRIPTION

The command only reads. It works while the broker runs, and on data directories of Apache Kafka. It prints each problem with its position and a remedy. Exits with 0 if all is intact, with 10 if anything is corrupt, and with 1 if the files cannot be read.

# ARGUMENTS

_PATH_
	a data directory, a partition directory, or one file of a partition

# OPTIONS

*-J*, *--json*
	print one JSON object per problem

# EXAMPLES

*mq log verify mq-data*
	check all partitions

# SEE ALSO

*mq*(1), *mq-log*(1)
