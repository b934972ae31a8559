test('unit tier', executable('tier_test', custom_target(kwargs: joined, input: files(
  'chunk_file_test.cc',
  'cluster_copy_test.cc',
  'formats_test.cc',
  'heads_test.cc',
  'plans_test.cc',
  'restore_settings_test.cc',
)), dependencies: [unit_dep, tier_dep, runtime_uv_dep, sim_world_dep]), suite: 'unit')
