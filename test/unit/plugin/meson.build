test('unit plugin', executable('plugin_test', 'caller_test.cc', dependencies: [unit_dep, plugin_dep, mq_plugin_dep]), suite: 'unit')
