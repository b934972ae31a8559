mq-disk-probe(1)

# NAME

mq-disk-probe - measure synced appends in a directory

# SYNOPSIS

*mq disk probe* \[options] \[_DIR_]

# DESCRIPTION

The first row is the least that a durable acknowledgement takes, the last the bandwidth of one partition. Those between sync several files at once; the last number of files that gains a fifth is suggested for log.sync.threads.

It holds at most 64 MiB and leaves nothing behind. A broker on the same disk is slower meanwhile.

# ARGUMENTS

_DIR_
	where the data is to lie (default: here)

# OPTIONS

*--round-ms* MS
	the longest that a row is measured (default 500)

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

# EXAMPLES

*mq disk probe . --round-ms 100*
	a quick look

# SEE ALSO

*mq*(1), *mq-disk*(1)
