security_lib = static_library('security',
  custom_target(kwargs: joined, input: files(
    'access.cc',
    'audit.cc',
    'authorizer.cc',
    'host_range.cc',
    'principal_rules.cc',
    'tls_ports.cc',
  )),
  cpp_pch: '../runtime/precompiled.h', include_directories: src_inc,
  dependencies: [base_dep, config_dep, metrics_dep, runtime_dep, metadata_dep, tls_dep, re2_dep])
security_dep = declare_dependency(link_with: security_lib, include_directories: src_inc,
  dependencies: [base_dep, config_dep, metrics_dep, runtime_dep, metadata_dep, tls_dep])
