mq-disk-probe(1)

# NAME

mq-disk-probe - measure the latency and throughput of appends with fsync

# SYNOPSIS

*mq disk probe* \[options] \[_DIR_]

# DESCRIPTION

The first row is the lowest latency of a durable acknowledgement. The last row is the throughput of one partition. The rows between sync several files in parallel. The command suggests for log.sync.threads the largest number of files that still gained 20%.

The probe uses at most 64 MiB and leaves no files behind. It slows down a broker on the same disk while it runs.

# ARGUMENTS

_DIR_
	a directory on the disk to measure (default: the current directory)

# OPTIONS

*--round-ms* TIME
	how long to measure each row; a bare number is milliseconds (default 500)

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

# EXAMPLES

*mq disk probe . --round-ms 100*
	measure the current directory's disk quickly

# SEE ALSO

*mq*(1), *mq-disk*(1)
