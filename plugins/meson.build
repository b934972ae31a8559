# Builds every folder here that has a meson.build, and puts the results into build/plugins/, where build/mq finds them.
# A folder adds its module to the list `plugins`:
#
#   plugins += shared_module('NAME', 'NAME.c', name_prefix: '', dependencies: dependency('mq-plugin'))
plugins = []
foreach folder : run_command('find', meson.current_source_dir(), '-mindepth', '2', '-maxdepth', '2', '-name', 'meson.build', '-printf', '%P ',
                             check: true).stdout().split()
  subdir(folder.split('/')[0])
endforeach

plugin_files = []
foreach module : plugins
  plugin_files += custom_target(input: module, output: '@PLAINNAME@', build_by_default: true,
    command: ['install', '-m', '755', '@INPUT@', '@OUTPUT@'])
endforeach
