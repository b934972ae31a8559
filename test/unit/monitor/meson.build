test('unit monitor', executable('monitor_test',
  custom_target(kwargs: joined, input: files('clients_test.cc', 'diagnosis_test.cc', 'group_batches_test.cc', 'group_rules_test.cc',
    'racks_test.cc', 'ranking_test.cc', 'resources_test.cc')),
  dependencies: [unit_dep, monitor_dep, wire_dep]), suite: 'unit')
