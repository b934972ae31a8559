test('unit raft', executable('raft_test', custom_target(kwargs: joined, input: files('core_test.cc', 'log_view_test.cc', 'membership_test.cc', 'messages_test.cc', 'progress_test.cc',
    'slow_disks_test.cc')),
  dependencies: [unit_dep, raft_dep]), suite: 'unit')
