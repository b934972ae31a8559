mq-exit-codes(7)

# NAME

mq-exit-codes - what a script can branch on

# TERMS

_0_
	done

_1_
	failed: at least one record was not delivered, or the work could not be done

_2_
	the command line is wrong

_3_
	a filter matched nothing, or a time limit passed

_4_
	denied

_5_
	not found

_6_
	exists already, conflicts, or differs

_10_
	unhealthy: something is damaged or missing

_130, 143_
	ended by SIGINT, by SIGTERM

_141_
	the reader of the output went away; nothing is said

# SEE ALSO

*mq*(1)
