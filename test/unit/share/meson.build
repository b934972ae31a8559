test('unit share', executable('share_test', custom_target(kwargs: joined, input: files('record_states_test.cc', 'service_test.cc', 'sessions_test.cc')),
  dependencies: [unit_dep, share_dep, sim_world_dep]), suite: 'unit')
