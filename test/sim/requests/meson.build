mq_requests = executable('mq_requests',
  custom_target(kwargs: joined, input: files('actors.cc', 'audit.cc', 'boundary_client.cc', 'main.cc', 'share_worker.cc',
    'telemetry_client.cc')),
  override_options: cold_options, cpp_args: '-fPIC',  # as the precompiled header
  dependencies: [replica_pch_dep, sim_world_dep, broker_dep, wire_dep, record_dep])
test('sim requests', mq_requests, args: ['--runs', '12'], suite: 'sim', timeout: 300)
test('sim requests for ten minutes', mq_requests, args: ['--seconds', '600'], suite: 'long-asan', timeout: 0)
test('sim waits', executable('waits_test', 'waits_test.cc', '../cluster/kafka_client.cc',
  dependencies: [unit_dep, sim_world_dep, broker_dep, wire_dep, record_dep]), suite: 'unit', timeout: 120)
