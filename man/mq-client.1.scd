mq-client(1)

# NAME

mq-client - inspect the connected clients

# COMMANDS

*mq-client-list*(1)
	List the clients that are connected to the brokers.


# SEE ALSO

*mq*(1)
