mq-security-init(1)

# NAME

mq-security-init - create the authorities, certificates, first admin and settings of a cluster

# SYNOPSIS

*mq security init* \[options] _HOST_...

# DESCRIPTION

Creates one authority for clients and servers and another for peers. Each node gets a folder with its certificates and an mq.toml that turns on TLS, SASL, ACLs and mutual TLS between nodes. The first three nodes are controllers; of fewer than three, the first one is. The first admin is a super user with a random password. The command adds a profile that logs in as that user, and writes the same settings to ADMIN.properties for Java and to ADMIN.conf for kcat and librdkafka.

The directory must be empty or absent. Keep its folder authorities secret: whoever has it can join the cluster.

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

*--admin* NAME
	the name of the first admin (default admin)

*--save-profile* NAME
	the name of the new profile (default secure)

*--dry-run*
	show what would happen without changing anything

# EXAMPLES

*mq security init localhost localhost localhost*
	three nodes on this machine

*mq security init a.example.org b.example.org c.example.org -d prod --install-dir /etc/mq*
	three machines with the Debian package

# SEE ALSO

*mq*(1), *mq-security*(1)
