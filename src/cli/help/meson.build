cli_help_sources = files('completion.cc', 'help.cc', 'help_text.cc', 'help_topics.cc', 'manual.cc')
