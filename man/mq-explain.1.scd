mq-explain(1)

# NAME

mq-explain - explain why something lags, fails or is slow

# DESCRIPTION

Each finding has a cause, its evidence and the command to run next. The commands change nothing. They exit with 0 if nothing is wrong, and with 10 if there is a problem or a warning. Missing evidence is a warning. 'mq help explain' and mq-explain(7) list all causes.

# COMMANDS

*mq-explain-broker*(1)
	Explain why a broker is down or slow, and when its disk is full.

*mq-explain-client*(1)
	Explain why a client was denied or throttled.

*mq-explain-group*(1)
	Explain why a group lags, rebalances or is stuck.

*mq-explain-partition*(1)
	Explain who leads a partition, and why its ISR changed.

*mq-explain-topic*(1)
	Explain a topic's replication, speed, hot keys and retention.


# SEE ALSO

*mq*(1)
