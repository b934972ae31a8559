test('unit cli', executable('cli_test', custom_target(kwargs: joined, input: files('ack_watch_test.cc', 'base64_test.cc', 'child_test.cc', 'command_test.cc',
  'group_admin_test.cc', 'group_lag_test.cc', 'input_test.cc', 'json_record_test.cc',
  'log_print_test.cc', 'offset_range_test.cc', 'output_test.cc', 'partition_progress_test.cc')), cpp_args: '-DMQ_GOLDEN_DIR="@0@"'.format(test_data),
  dependencies: [unit_dep, cli_dep, record_dep, storage_dep, runtime_uv_dep, json_dep]), suite: 'unit')
