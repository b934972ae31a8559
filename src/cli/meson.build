version_header = configure_file(output: 'version.h', configuration: {'MQ_VERSION': '"' + meson.project_version() + '"'})
# Records in and out.
record_sources = files('decode.cc', 'fetcher.cc', 'flag_values.cc', 'format.cc', 'format_print.cc', 'format_scan.cc',
  'heartbeat_member.cc', 'json_value.cc', 'kcat.cc', 'kcat_consume.cc', 'kcat_list.cc', 'kcat_print.cc',
  'kcat_produce.cc', 'last_records.cc', 'library_reader.cc', 'pace.cc', 'produce_options.cc', 'producer.cc', 'reading.cc',
  'record_editor.cc', 'record_filter.cc', 'rejects.cc', 'topic_layout.cc', 'topic_records.cc', 'topic_verify.cc')
cli_lib = static_library('cli', record_sources, files('admin.cc', 'base64.cc', 'bench.cc', 'broker.cc', 'child.cc', 'client.cc', 'cluster.cc', 'cluster_events.cc', 'command.cc', 'commands.cc', 'completion.cc', 'config.cc', 'consume.cc', 'diagnosis.cc', 'doctor.cc', 'features.cc',
  'group.cc', 'group_admin.cc', 'group_change.cc', 'group_consume.cc', 'group_lag.cc', 'classic_member.cc', 'help.cc', 'input.cc',
  'json_record.cc', 'kafka_client.cc', 'leader.cc', 'log.cc', 'log_print.cc', 'manual.cc', 'offset_range.cc', 'output.cc', 'partition_admin.cc', 'produce.cc', 'reassign.cc', 'reassign_plan.cc', 'record_text.cc', 'serve.cc', 'topic.cc',
  'txn.cc', 'txn_admin.cc', 'txn_change.cc',
  'cluster_admin.cc', 'config_admin.cc', 'connection.cc', 'security.cc',
  'debug.cc', 'disk.cc', 'help_text.cc', 'help_topics.cc',  'profile.cc', 'profiles.cc', 'secrets.cc', 'small_files.cc', 'table.cc', 'topic_trim.cc'), version_header,
  cpp_pch: '../base/precompiled.h', include_directories: src_inc,
  dependencies: [base_dep, broker_dep, config_dep, runtime_dep, runtime_uv_dep, wire_dep, kj_dep, rdkafka_dep, json_dep, kj_http_dep, re2_dep, toml_dep,
                 simdjson_dep, cli11_dep.partial_dependency(includes: true, compile_args: true)])
cli_dep = declare_dependency(link_with: cli_lib, include_directories: src_inc,
  dependencies: [base_dep, config_dep, runtime_dep, wire_dep, rdkafka_dep])
