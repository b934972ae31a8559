mq-plugin-info(1)

# NAME

mq-plugin-info - describe a plugin and its settings

# SYNOPSIS

*mq plugin info* \[options] _PLUGIN_

# DESCRIPTION

The command loads the plugin's file on this machine, which runs the plugin's constructors. With --cluster, or if this machine has no plugin of that name, it shows the plugin's state and last error on each broker.

# ARGUMENTS

_PLUGIN_
	the name of a plugin, or the path of a .so file

# OPTIONS

*--local*
	look only on this machine

*--cluster*
	ask only the brokers

*-J*, *--json*
	print JSON lines

*--dir* DIR
	the plugin directory (default: the one that 'mq serve' uses)

*--config* FILE
	take plugin.dir and \[plugins.NAME] from this mq.toml

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq plugin info retention-consumed*
	show what the plugin provides and which settings it has

# SEE ALSO

*mq*(1), *mq-plugin*(1)
