mq-security(7)

# NAME

mq-security - logging in to a cluster

# DESCRIPTION

mq's own brokers take no logins yet; this is for others of Kafka's protocol. Give the properties with -X or in a profile. A refused login and a missing right end a command with 4.

Every command speaks SASL/PLAIN without TLS, which shows the password to the network. TLS and other mechanisms are librdkafka's, and so only for mq kcat and for mq produce without --create. What cannot use them, or would leave a property of them unused, ends with 2 and sends nothing.

# TERMS

_security.protocol_
	sasl\_plaintext

_sasl.mechanism_
	PLAIN

_sasl.username_
	who you are

_sasl.password_
	best left out, as others can see a command line: then MQ\_PASSWORD has it, or the terminal is asked

# EXAMPLES

*mq profile add work -b kafka.example.org -X security.protocol=sasl\_plaintext -X sasl.mechanism=PLAIN -X sasl.username=anna*
	\--profile work then asks for the password

# SEE ALSO

*mq*(1)
