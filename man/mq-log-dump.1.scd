mq-log-dump(1)

# NAME

mq-log-dump - print the batches, indexes and other files of a log

# SYNOPSIS

*mq log dump* \[options] _PATH_...

# DESCRIPTION

The command only reads. It works while the broker runs, and on data directories of Apache Kafka. A corrupt batch is marked, and the dump continues after it. Exits with 10 if anything is corrupt.

\--records prints only the records. With -J they have the format of 'mq consume -J', which 'mq produce -J' reads.

# ARGUMENTS

_PATH_
	a data directory, a partition directory, or one file of a partition

# OPTIONS

*-J*, *--json*
	print one JSON object per line

*-r*, *--records*
	print only the records

# EXAMPLES

*mq log dump mq-data/hello-0*
	print every batch and index entry of a partition

*mq log dump -r -J mq-data/hello-0 | mq produce -J rescued --create*
	copy the intact records into a new topic

# SEE ALSO

*mq*(1), *mq-log*(1)
