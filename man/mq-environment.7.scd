mq-environment(7)

# NAME

mq-environment - variables that commands read

# TERMS

_MQ\_BROKERS_
	HOST:PORT,... to ask first

_MQ\_PROFILE_
	the profile to use

_MQ\_PASSWORD_
	for a login that has no sasl.password

_XDG\_CONFIG\_HOME_
	holds mq/profiles.toml (default ~/.config)

_VISUAL, EDITOR_
	the editor of mq profile edit

_NO\_COLOR_
	no colours

_MQ\_CFG\_NAME_
	a setting of mq serve: MQ\_CFG\_NUM\_PARTITIONS=3

# SEE ALSO

*mq*(1)
