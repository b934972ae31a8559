test('unit base', executable('base_test', custom_target(kwargs: joined, input: files('address_test.cc', 'bytes_test.cc', 'crc32c_test.cc', 'error_test.cc', 'uuid_test.cc',
  'random_test.cc', 'user_text_test.cc')), dependencies: [unit_dep, base_dep]), suite: 'unit')
