test('unit metadata', executable('metadata_test', custom_target(kwargs: joined, input: files('image_test.cc', 'record_test.cc', 'sorted_map_test.cc')),
  dependencies: [unit_dep, metadata_dep]), suite: 'unit')
