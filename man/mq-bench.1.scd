mq-bench(1)

# NAME

mq-bench - measure produce, consume and end-to-end latency

# COMMANDS

*mq-bench-consume*(1)
	Measure consume throughput from the beginning of a topic.

*mq-bench-e2e*(1)
	Measure acknowledgement and end-to-end latency at a fixed rate.

*mq-bench-fanout*(1)
	Measure end-to-end latency with many consumers that each read every record.

*mq-bench-produce*(1)
	Measure produce throughput and acknowledgement latency.


# SEE ALSO

*mq*(1)
