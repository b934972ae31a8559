test('unit kafka', executable('kafka_test', custom_target(kwargs: joined, input: files('access_test.cc', 'admin_test.cc', 'admission_test.cc', 'api_errors_test.cc', 'buffer_pool_test.cc', 'cluster_test.cc', 'connection_test.cc',
  'fetch_test.cc', 'frame_reader_test.cc', 'group_test.cc', 'metadata_test.cc', 'mutation_test.cc',
  'observed_test.cc', 'produce_test.cc', 'send_slices_test.cc', 'test_server.cc', 'transaction_test.cc', 'without_api.cc', '../wire/vectors.cc')), golden_kafka, golden_wire,
  cpp_args: ['-DMQ_GOLDEN_KAFKA="@0@"'.format(golden_kafka_dir), '-DMQ_GOLDEN_WIRE="@0@"'.format(golden_wire_dir)],
  dependencies: [unit_dep, broker_without_api_dep, kafka_dep, runtime_uv_dep, json_dep]), suite: ['unit'] + (get_option('b_sanitize') == 'none' ? [] : ['long-asan']), timeout: 300)
