mq-profile-edit(1)

# NAME

mq-profile-edit - open the profiles in an editor, then check the file

# SYNOPSIS

*mq profile edit*

# SEE ALSO

*mq*(1), *mq-profile*(1)
