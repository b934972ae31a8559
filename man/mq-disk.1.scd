mq-disk(1)

# NAME

mq-disk - measure disk performance

# COMMANDS

*mq-disk-probe*(1)
	Measure the latency and throughput of appends with fsync.


# SEE ALSO

*mq*(1)
