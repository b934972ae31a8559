test('unit link', executable('link_test', custom_target(kwargs: joined, input: files(
  'access_plan_test.cc', 'batch_scan_test.cc', 'copy_progress_test.cc', 'last_values_test.cc',
  'source_rules_test.cc', 'source_view_test.cc')),
  dependencies: [unit_dep, link_dep, sim_world_dep]), suite: 'unit')
