mq-user(1)

# NAME

mq-user - manage the users who log in with a password

# COMMANDS

*mq-user-add*(1)
	Create a user.

*mq-user-delete*(1)
	Delete users.

*mq-user-list*(1)
	List users and their SCRAM mechanisms.

*mq-user-passwd*(1)
	Change the password of a user.


# SEE ALSO

*mq*(1)
