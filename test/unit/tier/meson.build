test('unit tier', executable('tier_test', custom_target(kwargs: joined, input: files(
  'heads_test.cc',
  'plans_test.cc',
)), cpp_pch: '../precompiled.h', dependencies: [unit_dep, tier_dep, runtime_uv_dep, sim_world_dep]), suite: 'unit')
