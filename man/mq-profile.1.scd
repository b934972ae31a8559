mq-profile(1)

# NAME

mq-profile - save connection settings and switch between clusters

# DESCRIPTION

'mq help profiles' explains how a command chooses its cluster.

# COMMANDS

*mq-profile-add*(1)
	Save brokers and client properties under a name.

*mq-profile-check*(1)
	Validate a profile and connect to each of its brokers.

*mq-profile-edit*(1)
	Open the profiles file in an editor, then validate it.

*mq-profile-list*(1)
	List profiles.

*mq-profile-remove*(1)
	Remove a profile.

*mq-profile-show*(1)
	Show a profile, without its secrets.

*mq-profile-use*(1)
	Choose the default profile.


# SEE ALSO

*mq*(1)
