test('unit admin', executable('admin_test',
  custom_target(kwargs: joined, input: files('lag_test.cc', 'reassign_plan_test.cc')),
  dependencies: [unit_dep, admin_dep, record_dep]), suite: 'unit')
