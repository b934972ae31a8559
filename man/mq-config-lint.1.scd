mq-config-lint(1)

# NAME

mq-config-lint - check a node's configuration file as a start would

# SYNOPSIS

*mq config lint* _FILE_

# ARGUMENTS

_FILE_
	settings in TOML; - is stdin

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
