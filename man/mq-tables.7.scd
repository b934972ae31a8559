mq-tables(7)

# NAME

mq-tables - the forms of --format

# DESCRIPTION

Data goes to stdout and everything else to stderr. Columns are never cut or left out.

# TERMS

_text_
	aligned columns; control characters are escaped

_json_
	one object a line, as with -J; some commands add fields that have no column

_yaml_
	a list with one mapping a row

_csv_
	quoted as in RFC 4180

# EXAMPLES

*mq topic list --format csv --no-headers | cut -d, -f1*
	the names alone

# SEE ALSO

*mq*(1)
