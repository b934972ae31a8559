test('unit wire', executable('wire_test', 'allocations.cc', custom_target(kwargs: joined, input: files('api_test.cc', 'codec_test.cc',
  'framing_test.cc', 'reader_test.cc', 'value_test.cc', 'varint_test.cc', 'vectors.cc', 'writer_test.cc')), golden_wire,
  cpp_args: '-DMQ_GOLDEN_WIRE="@0@"'.format(golden_wire_dir), dependencies: [unit_dep, wire_dep, json_dep]), suite: 'unit')
test('unit wire generate', python, args: [files('generate_test.py'), wire_generate], suite: 'unit')
