mq-profile-edit(1)

# NAME

mq-profile-edit - open the profiles file in an editor, then validate it

# SYNOPSIS

*mq profile edit*

# SEE ALSO

*mq*(1), *mq-profile*(1)
