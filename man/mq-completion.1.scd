mq-completion(1)

# NAME

mq-completion - print the completion script for a shell

# SYNOPSIS

*mq completion* _SHELL_ \[_WORD_...]

# DESCRIPTION

The script completes commands, options, settings and profiles. It also completes topics and groups if the cluster responds within 150 ms. The packages install the scripts for all three shells.

The scripts call this command with 'words' as SHELL. It then prints the completions of the last WORD, or exits with 3 if that word is a file name.

# ARGUMENTS

_SHELL_
	bash, zsh or fish

_WORD_
	the command line so far; used by the scripts

# EXAMPLES

*source \<(mq completion bash)*
	put this in ~/.bashrc; for zsh, use zsh and ~/.zshrc

*mq completion fish > mq.fish*
	write a script for ~/.config/fish/completions

# SEE ALSO

*mq*(1)
