tier_lib = static_library('tier', custom_target(kwargs: joined, input: files(
  'formats.cc',
  'keys.cc',
  'objects.cc',
  'store_client.cc',
)), cpp_pch: '../runtime/precompiled.h', include_directories: src_inc,
  dependencies: [base_dep, metrics_dep, runtime_dep, record_dep, plugin_dep, replica_dep])
tier_dep = declare_dependency(link_with: tier_lib, include_directories: src_inc, dependencies: [plugin_dep, replica_dep])
