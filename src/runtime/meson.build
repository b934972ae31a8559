# The interfaces, which are all that folders above may see; TLS; and the real implementation behind the interfaces.
runtime_lib = static_library('runtime', custom_target(input: files('budget.cc', 'cause.cc', 'coro.cc', 'disk_meter.cc', 'disk_scheduler.cc', 'disk_steps.cc', 'file.cc',
  'http_request.cc', 'journal_threshold.cc', 'later.cc', 'logger.cc', 'shard.cc', 'socket.cc', 'stored_file.cc', 'client_memory.cc', 'tasks.cc', 'watched_files.cc'),
  output: 'runtime_unit.cc', command: joined['command']),
  include_directories: src_inc, dependencies: [hot_pch_dep, profile_dep, curl_dep.partial_dependency(compile_args: true), base_dep, metrics_dep, kj_dep])
runtime_dep = declare_dependency(link_with: runtime_lib, dependencies: [base_dep, metrics_dep, kj_dep])

# TLS is apart, so that only its users link OpenSSL.
tls_lib = static_library('tls', files('certificates.cc', 'jks.cc', 'key_store.cc', 'tls_context.cc', 'tls_session.cc', 'tls_stream.cc'),
  include_directories: src_inc, dependencies: [hot_pch_dep, profile_dep, runtime_dep, ssl_dep])
tls_dep = declare_dependency(link_with: tls_lib, dependencies: [runtime_dep, ssl_dep])

kerberos_lib = static_library('kerberos', 'kerberos.cc', include_directories: src_inc, dependencies: [hot_pch_dep, runtime_dep])

runtime_uv_lib = static_library('runtime_uv',
  custom_target(kwargs: joined, input: files('uv/allocator.cc', 'uv/event_port.cc', 'uv/file_system.cc', 'uv/limits.cc', 'uv/log.cc', 'uv/log_output.cc', 'uv/network.cc', 'uv/node.cc', 'uv/pool.cc', 'uv/process.cc', uring_dep.found() ? 'uv/ring.cc' : 'uv/no_ring.cc', 'uv/stream.cc',
        'uv/systemd.cc', 'uv/uv_shard.cc')),
  include_directories: src_inc, dependencies: [hot_pch_dep, profile_dep, runtime_dep, uv_dep, spdlog_dep, json_dep, systemd_dep, thread_dep, uring_dep])
runtime_uv_dep = declare_dependency(link_with: runtime_uv_lib, dependencies: [runtime_dep, thread_dep])
