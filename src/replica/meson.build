replica_lib = static_library('replica', custom_target(kwargs: joined, input: files('activity.cc', 'catch_up.cc', 'fetcher.cc', 'followers.cc', 'following.cc', 'healer.cc', 'in_sync.cc', 'partition.cc', 'partition_follower.cc',
  'partition_health.cc', 'partition_leader.cc', 'partition_remote.cc', 'partition_tier.cc', 'partitions.cc', 'reader.cc', 'tiered_range.cc', 'traffic_meter.cc', 'commit_waits.cc', 'served_follower.cc')), include_directories: src_inc,
  dependencies: [base_dep, config_dep, metrics_dep, runtime_dep, record_dep, metadata_dep, storage_dep, controller_dep])
replica_dep = declare_dependency(link_with: replica_lib, include_directories: src_inc,
  dependencies: [storage_dep, controller_dep, metadata_dep, config_dep])
