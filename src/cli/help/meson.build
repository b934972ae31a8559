lowdown = find_program('lowdown')
convert_pages = files('pages.py')
guide_pages = custom_target('guide_pages', output: 'guide_pages.inc', depfile: 'guide_pages.d',
  command: [python, convert_pages, 'embed', lowdown, meson.project_source_root() / 'man', '@OUTPUT@', '@DEPFILE@'])
cli_help_sources = files('api_manual.cc', 'causes_manual.cc', 'completion.cc', 'guides.cc',
  'help.cc', 'help_text.cc', 'help_topics.cc', 'manual.cc')
# They are joined here, because a folder has room for the units of only one target.
cli_cold_sources = custom_target(kwargs: joined_many, input: cli_sources + cli_help_sources)
