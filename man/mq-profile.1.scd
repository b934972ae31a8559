mq-profile(1)

# NAME

mq-profile - name clusters and switch between them

# DESCRIPTION

'mq help profiles' says how a command finds its cluster.

# COMMANDS

*mq-profile-add*(1)
	Save brokers and properties under a name.

*mq-profile-check*(1)
	Check a profile's properties and reach each of its brokers.

*mq-profile-edit*(1)
	Open the profiles in an editor, then check the file.

*mq-profile-list*(1)
	List profiles.

*mq-profile-remove*(1)
	Remove a profile.

*mq-profile-show*(1)
	Show a profile, without its secrets.

*mq-profile-use*(1)
	Choose the profile for commands that name none.


# SEE ALSO

*mq*(1)
