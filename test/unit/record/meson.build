test('unit record', executable('record_test', custom_target(kwargs: joined, input: files('aborted_filter_test.cc', 'batch_test.cc', 'builder_test.cc',
  'compression_test.cc', 'recompress_test.cc', 'records_test.cc', 'validate_test.cc', 'vectors.cc')), cpp_args: '-DMQ_TEST_DATA="@0@"'.format(test_data),
  dependencies: [unit_dep, record_dep, json_dep, zlib_dep, lz4_dep]), suite: 'unit')
