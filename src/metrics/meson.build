metrics_lib = static_library('metrics', custom_target(kwargs: joined, input: files('histogram.cc', 'openmetrics.cc', 'registry.cc')),
  include_directories: src_inc, dependencies: [hot_pch_dep, base_dep])
metrics_dep = declare_dependency(link_with: metrics_lib, include_directories: src_inc, dependencies: [base_dep])
