# The major version is MQ_PLUGIN_ABI. The minor version grows when the header gains a field. mq-plugin.pc has it too.
project('mq-plugin', 'c', version: '1.0', license: 'Apache-2.0', meson_version: '>=1.0')

plugin_dir = 'lib/mq/plugins'  # mq looks for ../lib/mq/plugins from its executable
mq_plugin_dep = declare_dependency(include_directories: include_directories('include'),
  variables: {'plugindir': get_option('prefix') / plugin_dir})
meson.override_dependency('mq-plugin', mq_plugin_dep)

examples = {'policy': files('examples/policy.c'), 'store': files('examples/store.c')}

install_headers('include/mq/plugin.h', subdir: 'mq')
install_data('mq-plugin.pc', install_dir: 'lib/pkgconfig')
