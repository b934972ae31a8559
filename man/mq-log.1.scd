mq-log(1)

# NAME

mq-log - inspect the log files in a data directory

# COMMANDS

*mq-log-dump*(1)
	Print the batches, indexes and other files of a log.

*mq-log-grep*(1)
	Search the record values in log files.

*mq-log-replay*(1)
	Copy the journal of a crashed node into its segments.

*mq-log-stat*(1)
	Count the segments, batches and records of each partition.

*mq-log-verify*(1)
	Check every checksum, offset and index of a log.


# SEE ALSO

*mq*(1)
