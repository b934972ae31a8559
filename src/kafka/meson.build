kafka_sources = custom_target(kwargs: joined, input: files(
  'admission.cc',
  'apis.cc',
  'batches_in_flight.cc',
  'buffer_pool.cc',
  'connection.cc',
  'connection_rates.cc',
  'fetch_list.cc',
  'fetch_reader.cc',
  'frame_reader.cc',
  'handlers/add_partitions_to_txn.cc',
  'handlers/end_txn.cc',
  'handlers/fetch.cc',
  'handlers/metadata.cc',
  'handlers/offset_commit.cc',
  'handlers/produce.cc',
  'handlers/share_fetch.cc',
  'listener.cc',
  'login.cc',
  'plain_batches.cc',
  'plain_fetch.cc',
  'produce_batches.cc',
  'refusals.cc',
  'send_slices.cc',
  'server.cc',
  'session.cc',
  'share_client.cc',
))
subdir('handlers')
kafka_uses = [base_dep, config_dep, metrics_dep, runtime_dep, record_dep, wire_dep, metadata_dep, controller_dep, replica_dep,
              coordinator_dep, security_dep, admin_dep, telemetry_dep]
kafka_common = {'cpp_pch': 'pch/precompiled.h', 'include_directories': src_inc, 'dependencies': kafka_uses}
kafka_lib = static_library('kafka', kafka_sources, cpp_args: profile_args, kwargs: kafka_common)
kafka_cold_lib = static_library('kafka_cold', kafka_cold_sources, override_options: cold_options, kwargs: kafka_common)
kafka_dep = declare_dependency(link_with: [kafka_lib, kafka_cold_lib], dependencies: kafka_uses)
