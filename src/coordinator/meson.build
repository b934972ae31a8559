coordinator_lib = static_library('coordinator', custom_target(kwargs: joined, input: files('assignors.cc', 'classic_group.cc', 'classic_join.cc',
    'committed_offsets.cc', 'consumer_classic.cc', 'consumer_group.cc', 'consumer_protocol.cc', 'consumer_state.cc', 'group_coordinator.cc', 'groups.cc',
    'groups_transactions.cc', 'led_partitions.cc', 'marker_writer.cc', 'pending_offsets.cc', 'records.cc', 'runtime.cc',
    'group_offsets.cc', 'group_status.cc', 'policy_retention.cc',
    'groups_kept.cc', 'groups_memory.cc', 'groups_types.cc', 'share_group.cc', 'streams_group.cc', 'streams_state.cc', 'task_assignor.cc', 'topology.cc',
    'subscriptions.cc', 'topic_pattern.cc', 'transaction_coordinator.cc', 'transaction_gate.cc', 'transaction_records.cc', 'transactions.cc')),
  override_options: cold_options, include_directories: src_inc,
  dependencies: [base_dep, config_dep, metrics_dep, runtime_dep, record_dep, wire_dep, metadata_dep, storage_dep, controller_dep,
                 replica_dep, plugin_dep, re2_dep, replica_pch_dep, profile_dep])
coordinator_dep = declare_dependency(link_with: [coordinator_lib, security_lib, kerberos_lib], include_directories: src_inc,
  dependencies: [wire_dep, replica_dep])
