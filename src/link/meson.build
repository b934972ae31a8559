link_uses = [admin_dep, record_dep, wire_dep]
link_lib = static_library('link',
  custom_target(kwargs: joined, input: files(
    'batch_scan.cc',
    'concerns.cc',
    'operations.cc',
    'copier.cc',
    'copy_progress.cc',
    'fetcher.cc',
    'link_copier.cc',
    'partition_copy.cc',
    'proposer.cc',
    'group_sync.cc',
    'plan.cc',
    'plan_apply.cc',
    'source.cc',
    'source_connection.cc',
    'source_groups.cc',
    'source_settings.cc',
    'sync.cc',
  )),
  override_options: cold_options, include_directories: src_inc, dependencies: [link_uses, json_dep, re2_dep, replica_pch_dep])
link_dep = declare_dependency(link_with: link_lib, include_directories: src_inc, dependencies: link_uses)
