test('unit controller', executable('controller_test', 'address_book_test.cc', 'controller_test.cc', 'discovery_test.cc', 'golden_test.cc', 'raft_driver_test.cc', 'raft_log_test.cc',
  cpp_args: '-DMQ_TEST_DATA="@0@"'.format(test_data), cpp_pch: '../precompiled.h', dependencies: [unit_dep, controller_dep, peer_dep, sim_world_dep]), suite: 'unit', timeout: 300)
