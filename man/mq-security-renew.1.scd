mq-security-renew(1)

# NAME

mq-security-renew - replace the certificates of all nodes and clients

# SYNOPSIS

*mq security renew* \[options]

# DESCRIPTION

Each file gets a new key and a new certificate with the same names. The authorities stay the same, so old and new certificates work together. A running node uses a new file within seconds, without a restart. If the nodes run on other machines, copy server.pem and peer.pem to them.

# OPTIONS

*-d*, *--dir* DIR
	the directory of the authorities and all other files (default mq-security)

*--days* N
	how long the certificates are valid (default 365)

*--dry-run*
	show what would happen without changing anything

# EXAMPLES

*mq security init localhost && mq security renew --days 90*
	replace every certificate

# SEE ALSO

*mq*(1), *mq-security*(1)
