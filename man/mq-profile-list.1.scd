mq-profile-list(1)

# NAME

mq-profile-list - list profiles

# SYNOPSIS

*mq profile list* \[options]

# OPTIONS

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

# SEE ALSO

*mq*(1), *mq-profile*(1)
