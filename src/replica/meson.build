replica_lib = static_library('replica', custom_target(kwargs: joined, input: files('activity.cc', 'away_replicas.cc', 'catch_up.cc', 'cold_reads.cc', 'fetcher.cc', 'followers.cc', 'following.cc', 'healer.cc', 'hidden_records.cc', 'hider.cc', 'in_sync.cc', 'link_role.cc', 'partition.cc', 'partition_follower.cc',
  'partition_health.cc', 'partition_leader.cc', 'partition_remote.cc', 'partition_restored.cc', 'partition_tier.cc', 'partitions.cc', 'subscription.cc', 'successors.cc', 'tiered_range.cc', 'traffic_meter.cc', 'leader_appends.cc', 'served_follower.cc')), include_directories: src_inc,
  dependencies: [hot_pch_dep, profile_dep, base_dep, config_dep, metrics_dep, runtime_dep, record_dep, metadata_dep, storage_dep, controller_dep])
replica_dep = declare_dependency(link_with: replica_lib, include_directories: src_inc,
  dependencies: [storage_dep, controller_dep, metadata_dep, config_dep])

# As runtime/pch, with more headers. Its users must take cold_options.
replica_pch_dep = declare_dependency()
if shares_pch
  replica_pch = static_library('precompiled', empty_source,
    cpp_pch: 'pch/precompiled.h', override_options: cold_options, dependencies: [replica_dep, thread_dep])
  replica_pch_dep = declare_dependency(compile_args: [pch_flag, 'src/replica/libprecompiled.a.p' / pch_name],
    sources: custom_target(output: 'precompiled_is_built.h', command: ['touch', '@OUTPUT@'], depends: replica_pch), dependencies: thread_dep)
endif
