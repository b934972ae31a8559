# Builds every folder here that has a meson.build. README.md describes the two forms of that file.
plugins = []
foreach file : run_command('find', '-L', meson.current_source_dir(), '-mindepth', '2', '-maxdepth', '2', '-name', 'meson.build',
    '!', '-exec', 'grep', '-qE', '^\\s*project\\s*\\(', '{}', ';', '-printf', '%P\\n', check: true).stdout().split('\n')
  if file not in ['', 'support/meson.build']
    subdir(file.split('/')[0])
  endif
endforeach

plugin_files = []
foreach module : plugins
  plugin_files += custom_target(input: module, output: '@PLAINNAME@', build_by_default: true,
    command: ['install', '-m', '755', '@INPUT@', '@OUTPUT@'])
endforeach
