controller_lib = static_library('controller',
  custom_target(kwargs: joined, input: files('active_controller.cc', 'balancer.cc', 'broker_sessions.cc', 'controller.cc',
    'controller_client.cc', 'local_replica.cc', 'log_reports.cc', 'lowered_level.cc', 'metadata_feed.cc', 'publisher.cc', 'receipts.cc',
    'request_router.cc', 'stale_leaders.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, quorum_dep])
controller_dep = declare_dependency(link_with: controller_lib, include_directories: src_inc, dependencies: [quorum_dep])
