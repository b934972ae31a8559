version_header = configure_file(output: 'version.h', configuration: {'MQ_VERSION': '"' + meson.project_version() + '"'})
cli_sources = files(
  'command.cc', 'commands.cc', 'flag_values.cc', 'output.cc', 'profiles.cc', 'secrets.cc', 'serve.cc', 'small_files.cc',
  'table.cc',
  'client/acl_admin.cc', 'client/admin.cc', 'client/client.cc', 'client/client_properties.cc',
  'client/cluster_admin.cc', 'client/config_admin.cc', 'client/connection.cc',
  'client/group_admin.cc', 'client/group_lag.cc', 'client/kafka_client.cc', 'client/offset_range.cc',
  'client/partition_admin.cc', 'client/security.cc', 'client/tls_properties.cc', 'client/topic_layout.cc',
  'client/txn_admin.cc', 'client/sasl_client.cc', 'client/token_source.cc',
  'formats/decode.cc', 'formats/format.cc', 'formats/format_print.cc', 'formats/format_scan.cc',
  'formats/input.cc', 'formats/input_warnings.cc',
  'formats/json_record.cc', 'formats/json_value.cc', 'formats/record_text.cc',
  'pipes/bench.cc', 'pipes/child.cc', 'pipes/classic_member.cc', 'pipes/consume.cc', 'pipes/fetcher.cc',
  'pipes/group_consume.cc', 'pipes/heartbeat_member.cc', 'pipes/last_records.cc', 'pipes/library_reader.cc',
  'pipes/pace.cc', 'pipes/produce.cc', 'pipes/produce_options.cc', 'pipes/producer.cc', 'pipes/reading.cc',
  'pipes/record_editor.cc', 'pipes/record_filter.cc', 'pipes/rejects.cc', 'pipes/retry_reasons.cc',
  'pipes/topic_records.cc',
  'kcat/kcat.cc', 'kcat/kcat_consume.cc', 'kcat/kcat_list.cc', 'kcat/kcat_print.cc', 'kcat/kcat_produce.cc',
)
subdir('admin')
subdir('help')
cli_lib = static_library('cli', custom_target(kwargs: joined, input: cli_sources), cli_admin_sources, cli_help_sources, version_header,
  cpp_pch: '../base/precompiled.h', include_directories: src_inc,
  dependencies: [admin_dep, base_dep, broker_dep, config_dep, formats_dep, runtime_dep, runtime_uv_dep, tls_dep, security_dep, wire_dep, kj_dep, rdkafka_dep, json_dep, kj_http_dep, re2_dep, toml_dep,
                 simdjson_dep, cli11_dep.partial_dependency(includes: true, compile_args: true)])
cli_dep = declare_dependency(link_with: cli_lib, include_directories: src_inc,
  dependencies: [base_dep, config_dep, runtime_dep, wire_dep, rdkafka_dep])
