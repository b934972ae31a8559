mq-bench(1)

# NAME

mq-bench - measure produce, consume and end-to-end latency

# COMMANDS

*mq-bench-consume*(1)
	Read a topic from its start and measure throughput.

*mq-bench-e2e*(1)
	Write at a rate, read in the same process, and measure both latencies.

*mq-bench-fanout*(1)
	As e2e, with many readers that each get every record.

*mq-bench-produce*(1)
	Write records and measure throughput and the time to their acknowledgement.


# SEE ALSO

*mq*(1)
