mq-plugin-new(1)

# NAME

mq-plugin-new - write a small working plugin with its build file

# SYNOPSIS

*mq plugin new* \[options] _NAME_

# DESCRIPTION

The new folder holds NAME.c, a meson.build, and a copy of the header for machines where it is not installed. In plugins/ of an mq checkout, ./dev build builds it.

# ARGUMENTS

_NAME_
	the folder to create; its last part is the plugin's name

# OPTIONS

*--kind* policy|store
	policy keeps the newest records (default); store keeps segments in a directory

# EXAMPLES

*mq plugin new keep-last*
	write a retention policy into keep-last/

*mq plugin new my-store --kind store*
	write a segment store

# SEE ALSO

*mq*(1), *mq-plugin*(1)
