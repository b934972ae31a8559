mq-security(7)

# NAME

mq-security - authenticating to a cluster

# DESCRIPTION

mq's own brokers do not support authentication or TLS. These properties are for connecting to other Kafka clusters. Set them with -X, with --command-config FILE, or in a profile. A failed login or a missing permission makes a command exit with 4.

Every command supports SASL/PLAIN without TLS, which sends the password unencrypted. TLS and the other SASL mechanisms work only in 'mq kcat' and in 'mq produce' without --create, because those use librdkafka. A command that cannot honor a security property exits with 2 before it sends anything.

\--command-config understands sasl.jaas.config for PLAIN and SCRAM, and PEM and PKCS12 key stores. JKS stores are not supported.

# TERMS

_security.protocol_
	sasl\_plaintext

_sasl.mechanism_
	PLAIN

_sasl.username_
	the user name

_sasl.password_
	avoid it on the command line, which other users can see. Without it, the command reads MQ\_PASSWORD or prompts on the terminal

# EXAMPLES

*mq profile add work -b kafka.example.org -X security.protocol=sasl\_plaintext -X sasl.mechanism=PLAIN -X sasl.username=anna*
	commands with --profile work then prompt for the password

# SEE ALSO

*mq*(1)
