mq-disk(1)

# NAME

mq-disk - measure a disk

# COMMANDS

*mq-disk-probe*(1)
	Measure synced appends in a directory.


# SEE ALSO

*mq*(1)
