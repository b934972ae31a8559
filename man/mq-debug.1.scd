mq-debug(1)

# NAME

mq-debug - collect what helps to find a fault

# COMMANDS

*mq-debug-bundle*(1)
	Pack the state of the cluster and this machine into one archive.

*mq-debug-metrics*(1)
	Print the metrics of a broker that has http.listen.


# SEE ALSO

*mq*(1)
