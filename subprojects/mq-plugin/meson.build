project('mq-plugin', 'c', version: '1.0', license: 'Apache-2.0', meson_version: '>=1.0')

# The major version is MQ_PLUGIN_ABI. The minor version grows when the header gains a field.
plugin_dir = get_option('libdir') / 'mq' / 'plugins'
mq_plugin_dep = declare_dependency(include_directories: include_directories('include'),
  variables: {'plugindir': get_option('prefix') / plugin_dir})
meson.override_dependency('mq-plugin', mq_plugin_dep)

install_headers('include/mq/plugin.h', subdir: 'mq')
import('pkgconfig').generate(name: 'mq-plugin', description: 'The interface for plugins of the mq broker',
  variables: ['plugindir=${prefix}/' + plugin_dir])
