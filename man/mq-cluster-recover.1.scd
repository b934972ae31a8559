mq-cluster-recover(1)

# NAME

mq-cluster-recover - rebuild the quorum from one stopped node after most controllers are lost or restored

# SYNOPSIS

*mq cluster recover* \[options] _DIR_

# DESCRIPTION

The node becomes the only voter. Metadata changes that it has not received are lost, so choose the survivor whose --dry-run shows the highest term, and then the highest entry. Choose a node that was restored from a backup only if no other node has kept its metadata log. Stop all nodes first. Run the command as the user who owns the directory, on one node only.

A former voter that reaches the rebuilt quorum moves its metadata log to quarantine/ and joins as an observer. \`mq help recovery\` has all steps.

# ARGUMENTS

_DIR_
	the data directory of the survivor

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

# SEE ALSO

*mq*(1), *mq-cluster*(1)
