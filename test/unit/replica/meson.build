test('unit replica', executable('replica_test', custom_target(kwargs: joined, input: files('follower_log_test.cc', 'followers_test.cc', 'healer_test.cc', 'producer_order_test.cc', 'reader_test.cc', 'replication_test.cc', 'returning_replica_test.cc')), cpp_pch: '../precompiled.h',
  dependencies: [unit_dep, replica_dep, runtime_uv_dep, sim_world_dep]), suite: 'unit')
