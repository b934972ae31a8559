# The tests compile these themselves. They are built here too, for the warnings and for the linter, which reads files
# with equal flags as one.
foreach name, source : {'faulty': 'faulty.c', 'policy': '../../subprojects/mq-plugin/examples/policy.c',
                        'store': '../../subprojects/mq-plugin/examples/store.c'}
  shared_module(name, source, c_args: '-DPLUGIN_' + name, dependencies: mq_plugin_dep)
endforeach
