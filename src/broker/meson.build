broker_uses = [base_dep, config_dep, metrics_dep, runtime_dep, metadata_dep, storage_dep, controller_dep, replica_dep, tier_dep, peer_dep, admin_dep, link_dep, json_dep, kafka_dep, replica_pch_dep]
broker_lib = static_library('broker', custom_target(kwargs: joined, input: files(
    'advertised_host.cc', 'conditions.cc', 'gauges.cc', 'incarnation_file.cc', 'kept_logs.cc', 'link_status.cc', 'neighbours.cc', 'node.cc', 'options.cc', 'registration.cc', 'replica_logs.cc', 'rollback_guard.cc',
    'watchdog.cc', 'cluster_contact.cc', 'hand_over.cc', 'module_apply.cc', 'module_link_sync.cc',
    'modules.cc', 'module_coordinator.cc', 'module_kafka.cc', 'module_link.cc', 'module_metadata.cc', 'module_replication.cc', 'module_share.cc',
    'module_storage.cc', 'module_tier.cc', 'tier_copies.cc', 'module_tls.cc', 'module_logins.cc', 'disk_reports.cc', 'disk_space.cc', 'kept_space.cc', 'first_admin.cc', 'plugin_status.cc')),
  override_options: cold_options, include_directories: src_inc,
  dependencies: [broker_uses, declarations_dep])
broker_without_api_dep = declare_dependency(link_with: broker_lib, include_directories: src_inc,
  dependencies: [kafka_dep, replica_dep, controller_dep, storage_dep, config_dep, runtime_dep])

# These modules are apart, so that the tests of the Kafka port need no second build of api/ and http/ under ASan.
broker_api_lib = static_library('broker_api', custom_target(input: files('module_api.cc', 'module_http.cc', 'module_survey.cc', 'in_sync.cc'), output: 'api_unit.cc', command: joined['command']),
  override_options: cold_options, include_directories: src_inc,
  dependencies: [broker_uses, api_dep, http_dep])
broker_dep = declare_dependency(link_with: broker_api_lib, dependencies: broker_without_api_dep)
