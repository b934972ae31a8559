mq-tables(7)

# NAME

mq-tables - output formats of --format

# DESCRIPTION

Data goes to stdout, and messages go to stderr. Columns are never truncated or omitted. Control characters in ids and names are escaped in every format.

# TERMS

_text_
	aligned columns

_json_
	one object per line, the same as -J; some commands add fields that have no column

_yaml_
	a list with one mapping per row

_csv_
	quoted as in RFC 4180. Text that starts with =, +, - or @ gets a leading apostrophe, so that a spreadsheet does not run it as a formula. Numbers are unchanged. Use json for exact values

# EXAMPLES

*mq topic list --format csv --no-headers | cut -d, -f1*
	print only the topic names

# SEE ALSO

*mq*(1)
