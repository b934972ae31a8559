mq-leader(1)

# NAME

mq-leader - change which replica leads

# COMMANDS

*mq-leader-balance*(1)
	Lead every partition from its preferred replica, where that is in sync.

*mq-leader-elect*(1)
	Elect leaders: the preferred replica, or with --unclean any that lives.

*mq-leader-hot*(1)
	Show the busiest partitions with their rates.

*mq-leader-transfer*(1)
	Let a chosen replica lead.


# SEE ALSO

*mq*(1)
