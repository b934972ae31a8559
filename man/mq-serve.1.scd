mq-serve(1)

# NAME

mq-serve - run a node

# SYNOPSIS

*mq serve* \[options]

# DESCRIPTION

Without options a single durable node: 127.0.0.1:9092, data in ./mq-data, every acknowledged record synced to the disk. Settings come from --config, then the environment (MQ\_CFG\_NUM\_PARTITIONS=3), then flags; etc/mq.toml documents them all.

SIGTERM or Ctrl-C answers what is pending, flushes and stops; a second one stops at once.

# OPTIONS

*--config* FILE
	settings in TOML

*--set* KEY=VALUE
	any setting by name; wins over the file (may be repeated)

*--roles* ROLES
	broker, controller (default both); a controller alone serves no clients

*--node-id* N
	number of this node in its cluster (default 1)

*--data-dir* DIR
	where everything lies (default ./mq-data)

*--listen* \[NAME=]HOST:PORT
	for clients (default 127.0.0.1:9092) (may be repeated)

*--advertise* \[NAME=]HOST:PORT
	what clients are told to connect to (default: what they connected to) (may be repeated)

*--peer-listen* HOST:PORT
	for other nodes (default 127.0.0.1:9093)

*--http-listen* HOST:PORT
	liveness, readiness, metrics (default off)

*--controllers* ID@HOST:PORT,...
	the controllers of the cluster (default this node)

*--check-config*
	check the settings and stop

*--print-config*
	print each setting and where it comes from, and stop

*--dev*
	a temporary directory, topics made on first use; data is thrown away at the end

# EXAMPLES

*mq serve*
	a durable node on 127.0.0.1:9092

*mq serve --dev --listen 127.0.0.1:19092*
	a playground

*mq serve --listen 0.0.0.0:9092 --advertise broker.example.org:9092*
	reachable from elsewhere

# SEE ALSO

*mq*(1), *mq.toml*(5)
