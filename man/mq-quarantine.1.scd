mq-quarantine(1)

# NAME

mq-quarantine - list, restore and delete the records that a node has set aside

# COMMANDS

*mq-quarantine-delete*(1)
	Delete records that were set aside.

*mq-quarantine-list*(1)
	List what a node has set aside.

*mq-quarantine-restore*(1)
	Produce the records that were set aside again.


# SEE ALSO

*mq*(1)
