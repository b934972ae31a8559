raft_lib = static_library('raft', custom_target(kwargs: joined, input: files('change.cc', 'core.cc', 'election.cc', 'follower.cc', 'leader.cc', 'log_view.cc',
  'membership.cc', 'messages.cc', 'progress.cc', 'read_index.cc', 'rollback.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, base_dep])
raft_dep = declare_dependency(link_with: raft_lib, include_directories: src_inc, dependencies: base_dep)
