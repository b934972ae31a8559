mq-environment(7)

# NAME

mq-environment - environment variables

# TERMS

_MQ\_BROKERS_
	the bootstrap brokers, as HOST:PORT,...

_MQ\_PROFILE_
	the profile to use

_MQ\_PASSWORD_
	the SASL password, if sasl.password is not set

_MQ\_LOGIN\_FILE_
	a file with the line USER:PASSWORD, for a SASL login without sasl.username

_XDG\_CONFIG\_HOME_
	the directory that contains mq/profiles.toml (default ~/.config)

_VISUAL, EDITOR_
	the editor for 'mq profile edit'

_NO\_COLOR_
	turns off colored output

_KAFKA\_NAME, CLUSTER\_ID_
	a setting for 'mq serve --kafka-env'; see mq.toml(5)

_MQ\_DEFAULT\_CONFIG_
	the file that 'mq serve' reads without --config, if it exists

_MQ\_DEFAULT\_LISTENERS, MQ\_DEFAULT\_ADVERTISED\_LISTENERS_
	the defaults of those two settings, unless the file or --kafka-env sets listeners

_MQ\_DEFAULT\_AUTO\_CREATE\_TOPICS\_ENABLE_
	the default of that setting

_MQ\_KAFKA\_FILES_
	set by the image: Kafka's properties files that 'mq serve' reads or names

_MQ\_HEALTH\_FILE_
	a file that 'mq serve' touches every second while it serves; keep it on a tmpfs

_MQ\_CFG\_NAME_
	a setting for 'mq serve', such as MQ\_CFG\_NUM\_PARTITIONS=3

# SEE ALSO

*mq*(1)
