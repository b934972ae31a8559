test('unit runtime', executable('runtime_test', custom_target(kwargs: joined, input: files('budget_test.cc', 'cause_test.cc', 'client_memory_test.cc', 'coro_test.cc', 'disk_scheduler_test.cc', 'file_system_test.cc', 'limits_test.cc', 'log_test.cc', 'node_test.cc', 'stream_test.cc')),
  dependencies: [unit_dep, runtime_uv_dep]),
  suite: 'unit')

test('allocator race', executable('allocator_race', 'allocator_race.cc', dependencies: runtime_uv_dep, link_args: allocator_link_args),
  suite: 'unit', timeout: 120)
