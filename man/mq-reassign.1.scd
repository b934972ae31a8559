mq-reassign(1)

# NAME

mq-reassign - move partition replicas between brokers

# COMMANDS

*mq-reassign-apply*(1)
	Start the reassignments of a plan.

*mq-reassign-cancel*(1)
	Cancel reassignments and restore the previous replicas.

*mq-reassign-move*(1)
	Move partitions to given brokers, or change their replication factor.

*mq-reassign-plan*(1)
	Print a reassignment plan as JSON.

*mq-reassign-status*(1)
	Show the reassignments in progress.


# SEE ALSO

*mq*(1)
