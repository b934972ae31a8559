test('unit config', executable('config_test', custom_target(kwargs: joined, input: files('broker_config_test.cc', 'group_settings_test.cc', 'reference_test.cc', 'server_properties_test.cc', 'text_test.cc',
  'topic_settings_test.cc')), dependencies: [unit_dep, config_dep]), suite: 'unit')
