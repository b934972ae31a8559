mq-config(1)

# NAME

mq-config - show, explain and change the settings of topics, brokers, groups and client metrics

# COMMANDS

*mq-config-diff*(1)
	Compare a properties file with the current settings.

*mq-config-explain*(1)
	Describe a setting, its allowed values, and its current value and source.

*mq-config-export*(1)
	Print the overridden settings as a properties file.

*mq-config-get*(1)
	Print the values of settings, one per line.

*mq-config-import*(1)
	Apply all settings of a properties file, or none if one is invalid.

*mq-config-lint*(1)
	Validate a node's configuration file without starting the node.

*mq-config-list*(1)
	List settings with their values and sources.

*mq-config-set*(1)
	Change settings.

*mq-config-subscriptions*(1)
	List the subscriptions to client metrics.

*mq-config-unset*(1)
	Reset settings to their defaults.


# SEE ALSO

*mq*(1), *mq.toml*(5)
