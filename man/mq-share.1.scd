mq-share(1)

# NAME

mq-share - work with the records of share groups

# COMMANDS

*mq-share-locks*(1)
	Show which member of a share group holds which records.

*mq-share-redrive*(1)
	Produce the dead letters of a share group to their source again.


# SEE ALSO

*mq*(1)
