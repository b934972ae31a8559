test('unit admin', executable('admin_test',
  custom_target(kwargs: joined, input: files('disk_moves_test.cc', 'lag_test.cc', 'reassign_plan_test.cc', 'zones_test.cc')),
  dependencies: [unit_dep, admin_dep, record_dep]), suite: 'unit')
