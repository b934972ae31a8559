golden_kafka_data = custom_target('golden kafka-data internal-1', input: '../../golden/kafka-data/internal-1.jsonl.xz',
  output: 'internal-1.jsonl', command: [python, golden_unpack, '@INPUT@', '@OUTPUT@'])
golden_assignors = custom_target('golden coordinator assignors', input: '../../golden/coordinator/assignors.jsonl.xz',
  output: 'assignors.jsonl', command: [python, golden_unpack, '@INPUT@', '@OUTPUT@'])
test('unit coordinator', executable('coordinator_test', custom_target(kwargs: joined, input: files('assignors_test.cc', 'committed_offsets_test.cc', 'group_coordinator_test.cc',
  'marker_writer_test.cc', 'pending_offsets_test.cc', 'records_test.cc', 'runtime_test.cc', 'subscriptions_test.cc',
  'group_assignors_test.cc', 'topic_pattern_test.cc', 'transaction_gate_test.cc',
  'expiry_listener_test.cc', 'transaction_records_test.cc')), golden_kafka_data, golden_assignors,
  cpp_args: ['-DMQ_GOLDEN_INTERNAL="@0@"'.format(meson.current_build_dir() / 'internal-1.jsonl'),
             '-DMQ_GOLDEN_ASSIGNORS="@0@"'.format(meson.current_build_dir() / 'assignors.jsonl')],
  dependencies: [unit_dep, coordinator_dep, json_dep, sim_world_dep]), suite: 'unit')
