test('unit link', executable('link_test', custom_target(kwargs: joined, input: files('batch_scan_test.cc', 'copy_progress_test.cc')),
  dependencies: [unit_dep, link_dep]), suite: 'unit')
