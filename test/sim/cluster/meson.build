mq_sim = executable('mq_sim', custom_target(kwargs: joined, input: files('answers.cc', 'cluster_client.cc', 'group_history.cc', 'group_members.cc', 'history.cc', 'kafka_client.cc', 'main.cc', 'operator.cc', 'replicas.cc', 'run.cc', 'transactions.cc',
  'table.cc', 'workload.cc')),
  cpp_pch: '../../../src/runtime/precompiled.h', dependencies: [sim_world_dep, broker_dep, wire_dep, record_dep])
test('sim cluster', mq_sim, args: ['--suite'], suite: 'sim', timeout: 900)
test('sim fresh', mq_sim, args: ['--fresh', '10'], suite: 'sim', timeout: 300)
