quorum_lib = static_library('quorum',
  custom_target(kwargs: joined, input: files('address_book.cc', 'commit_memory_file.cc', 'discovery.cc', 'live_majority.cc',
    'members.cc', 'metadata_position.cc', 'quorum.cc', 'quorum_recovery.cc', 'raft_driver.cc', 'raft_log.cc', 'raft_log_format.cc',
    'voter_watch.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, planner_dep, runtime_dep])
quorum_dep = declare_dependency(link_with: quorum_lib, include_directories: src_inc, dependencies: [planner_dep, runtime_dep])
