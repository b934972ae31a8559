mq-acl(1)

# NAME

mq-acl - manage who may do what

# COMMANDS

*mq-acl-add*(1)
	Allow or deny operations.

*mq-acl-check*(1)
	Explain whether a user may do something.

*mq-acl-export*(1)
	Print all ACLs as JSON lines.

*mq-acl-import*(1)
	Add the ACLs of a file.

*mq-acl-list*(1)
	List ACLs.

*mq-acl-remove*(1)
	Remove ACLs.


# SEE ALSO

*mq*(1)
