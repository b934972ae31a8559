mq-link(1)

# NAME

mq-link - copy another cluster with its offsets, and switch over to the copy

# DESCRIPTION

Run these commands against the cluster that receives the copy. Its brokers take the source's address and login from a table \[link.NAME] in their files. 'mq help migration' is the guide.

# COMMANDS

*mq-link-copy-anew*(1)
	Empty linked partitions, and copy them again.

*mq-link-create*(1)
	Start copying topics, groups, ACLs and quotas from another cluster.

*mq-link-delete*(1)
	Delete a link, and keep its topics as ordinary ones.

*mq-link-list*(1)
	List the links with their total lag.

*mq-link-pause*(1)
	Stop copying topics until they are resumed.

*mq-link-promote*(1)
	Move the writing of linked topics to this cluster.

*mq-link-release*(1)
	Let groups run in this cluster without waiting for the source.

*mq-link-resume*(1)
	Continue copying stopped topics.

*mq-link-return*(1)
	Give promoted topics back to their source.

*mq-link-rewind*(1)
	Set aside the records that the source has lost, and continue copying.

*mq-link-status*(1)
	Show the state and lag of linked topics, partitions or groups.

*mq-link-verify*(1)
	Compare linked topics with their source.


# SEE ALSO

*mq*(1)
