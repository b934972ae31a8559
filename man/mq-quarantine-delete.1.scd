mq-quarantine-delete(1)

# NAME

mq-quarantine-delete - delete records that were set aside

# SYNOPSIS

*mq quarantine delete* \[options] _PATH_

# DESCRIPTION

The deletion cannot be undone. It works while the node runs, and health stops reporting the records within seconds.

# ARGUMENTS

_PATH_
	a directory that 'mq quarantine list' shows

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

# SEE ALSO

*mq*(1), *mq-quarantine*(1)
