mq-security-add-node(1)

# NAME

mq-security-add-node - create the certificates and settings of another broker

# SYNOPSIS

*mq security add-node* \[options] _HOST_...

# ARGUMENTS

_HOST_
	one for each node, as \[ID@]HOST\[:PORT\[:PEER-PORT]]. Ids count from 1. PORT is 9092, or 100 more for each earlier node of the same host. PEER-PORT is PORT plus 1

# OPTIONS

*-d*, *--dir* DIR
	the directory of the authorities and all other files (default mq-security)

*--days* N
	how long the certificates are valid (default 365)

*--install-dir* PATH
	where you will copy a node's files on its host, such as /etc/mq; the settings then refer to that path, and data.dir is /var/lib/mq

*--alt-name* NAME
	a further host name, \*.DOMAIN or IP address for the certificates of the nodes (may be repeated)

*--dry-run*
	show what would happen without changing anything

# EXAMPLES

*mq security init localhost && mq security add-node localhost*
	write mq-security/node-2

# SEE ALSO

*mq*(1), *mq-security*(1)
