mq-profiles(7)

# NAME

mq-profiles - how a command finds its cluster

# DESCRIPTION

A profile is a table in ~/.config/mq/profiles.toml with brokers = "HOST:PORT,..." and, optionally, a table named properties with what -X takes. The first of the following that is there decides. Only --profile is ever combined with other brokers, so a password does not reach a cluster by accident.

# TERMS

_\-b, --profile_
	on the command line

_MQ\_BROKERS_
	in the environment

_MQ\_PROFILE_
	in the environment

_\.mq.toml_
	in this directory or one above, up to the one with .git; owned by you or root. It holds either profile = "NAME" or brokers = "HOST:PORT,...", and no properties, because some of them run programs

_mq profile use_
	the profile chosen last

_localhost:9092_
	when nothing is said

# EXAMPLES

*mq topic list -X dump*
	where this command would go, and why

# SEE ALSO

*mq*(1)
