mq-config-lint(1)

# NAME

mq-config-lint - validate a node's configuration file without starting the node

# SYNOPSIS

*mq config lint* _FILE_

# ARGUMENTS

_FILE_
	mq.toml or Kafka's server.properties; - is stdin

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
