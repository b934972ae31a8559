mq-topic-partitions(1)

# NAME

mq-topic-partitions - change the number of partitions of a topic

# COMMANDS

*mq-topic-partitions-add*(1)
	Add partitions to a topic.


# SEE ALSO

*mq*(1), *mq-topic*(1)
