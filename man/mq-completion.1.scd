mq-completion(1)

# NAME

mq-completion - print the completion script for a shell

# SYNOPSIS

*mq completion* _SHELL_ \[_WORD_...]

# DESCRIPTION

Completes commands, options, settings and profiles, and the topics and groups of the cluster that the line names, if it answers within 150 ms. The packages install all three scripts.

The scripts call this command with 'words' for SHELL. It then prints what the last WORD may become, or ends with 3 where that is a file.

# ARGUMENTS

_SHELL_
	bash, zsh or fish

_WORD_
	the line so far, for the scripts

# EXAMPLES

*source \<(mq completion bash)*
	in ~/.bashrc; the same with zsh in ~/.zshrc

*mq completion fish > mq.fish*
	for ~/.config/fish/completions

# SEE ALSO

*mq*(1)
