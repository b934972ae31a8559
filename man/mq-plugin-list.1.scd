mq-plugin-list(1)

# NAME

mq-plugin-list - list the plugins of each broker, or of this machine

# SYNOPSIS

*mq plugin list* \[options]

# DESCRIPTION

STATE is failing while the latest call of some operation has failed, and hung while a call is past its deadline. With --local, a file that would stop a node's start is reported, and the exit code is 1.

# OPTIONS

*--local*
	read the plugin directory of this machine instead of asking a cluster

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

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

*mq plugin list*
	show what each broker has loaded

*mq plugin list --local*
	show what a node on this machine would load

# SEE ALSO

*mq*(1), *mq-plugin*(1)
