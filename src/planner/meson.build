planner_lib = static_library('planner',
  custom_target(kwargs: joined, input: files('author.cc', 'changes.cc', 'cut_off_brokers.cc', 'dynamic_config.cc', 'events.cc',
    'impaired_replicas.cc', 'keeping.cc', 'kept_topics.cc', 'linked_topic_change.cc', 'planner.cc', 'planner_balance.cc',
    'planner_brokers.cc', 'planner_hidden.cc', 'planner_link.cc', 'planner_partitions.cc', 'planner_security.cc', 'planner_settings.cc',
    'planner_tier.cc', 'topic_limits.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, balance_dep, raft_dep])
planner_dep = declare_dependency(link_with: planner_lib, include_directories: src_inc, dependencies: [balance_dep, raft_dep])
