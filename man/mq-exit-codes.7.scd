mq-exit-codes(7)

# NAME

mq-exit-codes - exit codes of all commands

# TERMS

_0_
	success

_1_
	failure: a record was not delivered, or the operation could not be completed

_2_
	invalid command line

_3_
	nothing matched, or a time limit expired

_4_
	authentication failed or permission denied

_5_
	not found

_6_
	already exists, conflicts, or differs

_10_
	unhealthy: something is corrupt, missing or unavailable

_130, 143_
	interrupted by SIGINT or SIGTERM

_141_
	stdout was closed by its reader; no message is printed

# SEE ALSO

*mq*(1)
