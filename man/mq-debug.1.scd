mq-debug(1)

# NAME

mq-debug - collect diagnostic information

# COMMANDS

*mq-debug-bundle*(1)
	Save the state of the cluster and of this machine in an archive.

*mq-debug-metrics*(1)
	Print the metrics of a broker that has http.listen set.


# SEE ALSO

*mq*(1)
