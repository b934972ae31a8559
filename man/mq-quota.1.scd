mq-quota(1)

# NAME

mq-quota - limit the throughput, requests and connections of clients

# COMMANDS

*mq-quota-check*(1)
	Show which quotas apply to a client.

*mq-quota-delete*(1)
	Delete quotas of a user, a client id or an IP address.

*mq-quota-list*(1)
	List quotas.

*mq-quota-set*(1)
	Set quotas of a user, a client id or an IP address.


# SEE ALSO

*mq*(1)
