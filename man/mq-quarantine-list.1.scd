mq-quarantine-list(1)

# NAME

mq-quarantine-list - list what a node has set aside

# SYNOPSIS

*mq quarantine list* \[options] _DIR_

# DESCRIPTION

Run it on the node's machine. It only reads, and works while the node runs.

KIND is truncated for records that a new leader lacked, and unassigned for a whole replica that was taken from this node. Both may be the only copy, so health reports them. KIND is other for a damaged replica that was copied again, a damaged journal, a former metadata log, and any partition that an older release has moved there. The last may be the only copy too.

'mq log dump -r PATH' prints the records.

# ARGUMENTS

_DIR_
	a data directory, or one disk of log.dirs

# OPTIONS

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

# SEE ALSO

*mq*(1), *mq-quarantine*(1)
