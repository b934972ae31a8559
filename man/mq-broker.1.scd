mq-broker(1)

# NAME

mq-broker - show brokers, take their leaderships, let them go

# COMMANDS

*mq-broker-decommission*(1)
	Move everything away from a broker, so that it can go for good.

*mq-broker-describe*(1)
	Show what a broker is and what it carries.

*mq-broker-disks*(1)
	Show what the data directories hold and how much room is left.

*mq-broker-drain*(1)
	Let others lead what a broker leads.

*mq-broker-list*(1)
	List the brokers and what they hold.

*mq-broker-resume*(1)
	Let a drained broker lead again.


# SEE ALSO

*mq*(1)
