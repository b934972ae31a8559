# The tests compile these themselves. They are built here too, for the warnings and for the linter, which reads files
# with equal flags as one.
foreach name, source : {'faulty': files('faulty.c')} + subproject('mq-plugin').get_variable('examples')
  shared_module(name, source, c_args: '-DPLUGIN_' + name, dependencies: mq_plugin_dep)
endforeach
