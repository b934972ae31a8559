mq-tier(1)

# NAME

mq-tier - inspect tiered storage, and restore from it

# DESCRIPTION

The brokers access the store, so these commands need none of its credentials. See: mq help tiering

# COMMANDS

*mq-tier-claim*(1)
	Make this cluster the only owner of its objects.

*mq-tier-discard*(1)
	Delete the uploads that a rollback has lost.

*mq-tier-gc*(1)
	Delete objects that no partition uses.

*mq-tier-list*(1)
	List the objects that hold a topic's records.

*mq-tier-recall*(1)
	Copy a topic's records back to the brokers and stop tiering it.

*mq-tier-restore*(1)
	Restore a topic or a whole cluster from the store.

*mq-tier-status*(1)
	Show which records are in the store and which are local.

*mq-tier-verify*(1)
	Download a topic's objects and check them.


# SEE ALSO

*mq*(1)
