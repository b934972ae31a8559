admin_uses = [base_dep, config_dep, metrics_dep, runtime_dep, plugin_dep, metadata_dep, security_dep, controller_dep, replica_dep, coordinator_dep, tier_dep]
admin_lib = static_library('admin',
  custom_target(kwargs: joined, input: files(
    'acls.cc',
    'cluster.cc',
    'context.cc',
    'diagnosis.cc',
    'group_status.cc',
    'groups.cc',
    'health.cc',
    'lag.cc',
    'partitions.cc',
    'quotas.cc',
    'reassign_plan.cc',
    'reassignments.cc',
    'recall.cc',
    'settings.cc',
    'tier.cc',
    'topics.cc',
    'transactions.cc',
    'users.cc',
  )),
  override_options: cold_options, include_directories: src_inc, dependencies: [admin_uses, formats_dep, json_dep, record_dep, re2_dep])
admin_dep = declare_dependency(link_with: admin_lib, include_directories: src_inc, dependencies: admin_uses)
