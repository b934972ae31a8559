mq-user-add(1)

# NAME

mq-user-add - create a user

# SYNOPSIS

*mq user add* \[options] _USER_

# DESCRIPTION

On a terminal the command prompts for the password; otherwise it reads one line from stdin. The user can log in by SCRAM and by PLAIN. If ACLs are on, a new user has no rights until 'mq acl add' grants some.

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
	SCRAM-SHA-256 or SCRAM-SHA-512 (default: both) (may be repeated)

*--iterations* N
	PBKDF2 iterations, from 4096 (the default) to 16384

*--if-not-exists*
	succeed without a change if the user exists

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

*mq user add alice --generate*
	create alice and print her password

# SEE ALSO

*mq*(1), *mq-user*(1)
