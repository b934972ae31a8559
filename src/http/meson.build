subdir('console')

# kj-http is included by server.cc alone.
http_lib = static_library('http', files('server.cc'), console_files_source,
  include_directories: src_inc, dependencies: [runtime_dep, tls_dep, metrics_dep, kj_http_dep, json_dep])
http_dep = declare_dependency(link_with: http_lib, include_directories: src_inc, dependencies: [runtime_dep, metrics_dep])
