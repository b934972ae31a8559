mq-config(1)

# NAME

mq-config - show, explain and change settings of topics and brokers

# COMMANDS

*mq-config-diff*(1)
	Show which values of a file are not in force.

*mq-config-explain*(1)
	Say what a setting does, what it may be, and what is in force and why.

*mq-config-export*(1)
	Print what was set as KEY=VALUE lines.

*mq-config-get*(1)
	Print the values of settings, one a line.

*mq-config-import*(1)
	Set all that a file names, or nothing.

*mq-config-lint*(1)
	Check a node's configuration file as a start would.

*mq-config-list*(1)
	List settings with their values and where these come from.

*mq-config-set*(1)
	Change settings.

*mq-config-unset*(1)
	Put settings back to their defaults.


# SEE ALSO

*mq*(1), *mq.toml*(5)
