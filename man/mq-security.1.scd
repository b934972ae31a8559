mq-security(1)

# NAME

mq-security - create certificates and settings for a secured cluster

# COMMANDS

*mq-security-add-client*(1)
	Create a client certificate.

*mq-security-add-node*(1)
	Create the certificates and settings of another broker.

*mq-security-init*(1)
	Create the authorities, certificates, first admin and settings of a cluster.

*mq-security-renew*(1)
	Replace the certificates of all nodes and clients.


# SEE ALSO

*mq*(1)
