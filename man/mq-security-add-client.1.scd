mq-security-add-client(1)

# NAME

mq-security-add-client - create a client certificate

# SYNOPSIS

*mq security add-client* \[options] _USER_...

# DESCRIPTION

Writes the key and the certificate to clients/USER.pem. Its subject is CN=USER. With the settings of 'mq security init', a listener that asks for certificates knows the client as User:USER.

# ARGUMENTS

_USER_
	the user name

# OPTIONS

*-d*, *--dir* DIR
	the directory of the authorities and all other files (default mq-security)

*--days* N
	how long the certificates are valid (default 365)

*--dry-run*
	show what would happen without changing anything

# EXAMPLES

*mq security init localhost && mq security add-client billing*
	write mq-security/clients/billing.pem

# SEE ALSO

*mq*(1), *mq-security*(1)
