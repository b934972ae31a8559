mq-plugin-check(1)

# NAME

mq-plugin-check - load a plugin in a child process and try the rules of the interface

# SYNOPSIS

*mq plugin check* \[options] _PLUGIN_

# DESCRIPTION

The command prints one line for each rule, and exits with 1 if the plugin breaks one, hangs or crashes. It runs the plugin's code with your permissions.

A segment store is tried at --url. The check writes about 1,100 objects with 4 MiB in all below a new prefix there, and removes them again. A store for file:// is tried in a temporary directory by default.

# ARGUMENTS

_PLUGIN_
	the name of a plugin, or the path of a .so file

# OPTIONS

*--url* URL
	the store to try a segment store on

*--argument* TEXT
	the argument for a retention policy, as in retention.policy=NAME:TEXT

*--sample* FILE
	the value of a record that a record decoder must decode (may be repeated)

*--set* KEY=VALUE
	a setting of the plugin, as in \[plugins.NAME] (may be repeated)

*--timeout* TIME
	the deadline of each call (default 10s; a bare number is seconds)

*-J*, *--json*
	print JSON lines

*--dir* DIR
	the plugin directory (default: the one that 'mq serve' uses)

*--config* FILE
	take plugin.dir and \[plugins.NAME] from this mq.toml

# EXAMPLES

*mq plugin check retention-consumed --argument billing*
	try a shipped plugin

# SEE ALSO

*mq*(1), *mq-plugin*(1)
