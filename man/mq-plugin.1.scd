mq-plugin(1)

# NAME

mq-plugin - list, check and create plugins

# COMMANDS

*mq-plugin-check*(1)
	Load a plugin in a child process and try the rules of the interface.

*mq-plugin-info*(1)
	Describe a plugin and its settings.

*mq-plugin-list*(1)
	List the plugins of each broker, or of this machine.

*mq-plugin-new*(1)
	Write a small working plugin with its build file.


# SEE ALSO

*mq*(1)
