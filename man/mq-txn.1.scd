mq-txn(1)

# NAME

mq-txn - inspect and abort transactions

# COMMANDS

*mq-txn-abort*(1)
	Abort an open transaction.

*mq-txn-describe*(1)
	Show the producer, state and partitions of a transactional id.

*mq-txn-hanging*(1)
	Find hanging transactions.

*mq-txn-list*(1)
	List transactional ids and their states.

*mq-txn-producers*(1)
	Show the active producers of partitions and their open transactions.


# SEE ALSO

*mq*(1)
