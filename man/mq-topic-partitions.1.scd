mq-topic-partitions(1)

# NAME

mq-topic-partitions - give a topic more partitions

# COMMANDS

*mq-topic-partitions-add*(1)
	Add so many partitions.


# SEE ALSO

*mq*(1), *mq-topic*(1)
