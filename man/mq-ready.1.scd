mq-ready(1)

# NAME

mq-ready - check whether one node is ready, as a health check of a container

# SYNOPSIS

*mq ready* \[options] \[_ADDRESS_]

# DESCRIPTION

Requests /readyz from the node's http.listen address, without a login. Exits with 0 if the node serves, with 10 and the reasons if it does not, and with 1 if it does not answer.

With --in-sync, the node must also have current metadata, have its vote if it is a voter, be unfenced, and be in the ISR of each of its partitions. Partitions without a leader and replicas that a reassignment is adding do not count. In a rolling restart, wait for that before you stop the next node.

# ARGUMENTS

_ADDRESS_
	\[https://]HOST:PORT (default 127.0.0.1:9644)

# OPTIONS

*--in-sync*
	also require that the node has caught up

*--wait* TIME
	keep trying for this long; a bare number is seconds

*--ca-file* FILE
	use HTTPS, and trust the authorities of this PEM file

# SEE ALSO

*mq*(1)
