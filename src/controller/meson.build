controller_lib = static_library('controller',
  custom_target(kwargs: joined_many, input: files('address_book.cc', 'author.cc', 'changes.cc', 'broker_sessions.cc', 'commit_memory_file.cc', 'controller.cc',
    'log_comparison.cc', 'log_reports.cc', 'metadata_position.cc', 'planner_security.cc', 'planner_tier.cc', 'planner_settings.cc', 'quorum_recovery.cc', 'safety_settings.cc', 'stale_leaders.cc',
    'comeback.cc', 'keeping.cc', 'kept_topics.cc', 'planner_hidden.cc', 'leaderless.cc', 'hand_overs.cc', 'minimum_level.cc', 'partition_invariants.cc', 'unsynced_brokers.cc', 'returning_leaders.cc', 'linked_topic_change.cc', 'planner_link.cc',
    'balancer.cc', 'balance_clocks.cc', 'balance_round.cc', 'partition_growth.cc', 'reassign_plan.cc', 'replica_layout.cc', 'topic_limits.cc',
    'active_controller.cc', 'local_replica.cc', 'receipts.cc', 'request_router.cc', 'live_majority.cc', 'members.cc', 'voter_watch.cc',
    'controller_client.cc', 'discovery.cc', 'dynamic_config.cc', 'elections.cc', 'events.cc', 'metadata_feed.cc', 'placement.cc', 'planner.cc', 'planner_balance.cc', 'impaired_replicas.cc', 'cut_off_brokers.cc', 'planner_brokers.cc', 'planner_partitions.cc', 'publisher.cc', 'quorum.cc', 'raft_driver.cc', 'raft_log.cc', 'raft_log_format.cc')),
  cpp_pch: 'pch/precompiled.h', cpp_args: stable_sort_flags, override_options: cold_options, include_directories: src_inc, dependencies: [base_dep, config_dep, runtime_dep, raft_dep, metadata_dep, telemetry_dep])
controller_dep = declare_dependency(link_with: controller_lib, include_directories: src_inc,
  dependencies: [base_dep, config_dep, runtime_dep, raft_dep, metadata_dep, telemetry_dep])
