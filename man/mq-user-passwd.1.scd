mq-user-passwd(1)

# NAME

mq-user-passwd - change the password of a user

# SYNOPSIS

*mq user passwd* \[options] _USER_

# DESCRIPTION

The password changes for all of the user's mechanisms. Open connections stay logged in until connections.max.reauth.ms makes them log in again.

# ARGUMENTS

_USER_
	the user's name

# OPTIONS

*--password-file* FILE
	read the password from this file; - is stdin

*--password-stdin*
	read the password from stdin, which is the default

*--generate*
	generate a password and print it to stdout

*--mechanism* NAME
	also create a credential for SCRAM-SHA-256 or SCRAM-SHA-512 (may be repeated)

*--iterations* N
	PBKDF2 iterations, from 4096 (the default) to 16384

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

# SEE ALSO

*mq*(1), *mq-user*(1)
