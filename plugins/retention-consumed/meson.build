parts += {'plugin_retention_consumed': get_option('plugin_retention_consumed').allowed() ? '' : 'disabled'}
if parts['plugin_retention_consumed'] != ''
  subdir_done()
endif

plugins += shared_module('retention-consumed', 'retention_consumed.c', name_prefix: '', dependencies: mq_plugin_dep,
  c_args: '-DVERSION="@0@"'.format(meson.project_version()), gnu_symbol_visibility: 'hidden',
  install: true, install_dir: plugin_install_dir)
