mq-leader(1)

# NAME

mq-leader - elect and move partition leaders

# COMMANDS

*mq-leader-balance*(1)
	Run a preferred leader election for all partitions.

*mq-leader-elect*(1)
	Run a preferred or unclean leader election.

*mq-leader-hot*(1)
	Show the partitions with the most traffic.

*mq-leader-transfer*(1)
	Move the leadership of partitions to a given broker.


# SEE ALSO

*mq*(1)
