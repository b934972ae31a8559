mq-profile-list(1)

# NAME

mq-profile-list - list profiles

# SYNOPSIS

*mq profile list* \[options]

# OPTIONS

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

# SEE ALSO

*mq*(1), *mq-profile*(1)
