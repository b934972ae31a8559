plugin_lib = static_library('plugin', custom_target(kwargs: joined, input: files('segment_store.cc')),
  include_directories: src_inc, dependencies: [base_dep, mq_plugin_dep, thread_dep])
plugin_dep = declare_dependency(link_with: plugin_lib, include_directories: src_inc, dependencies: [base_dep, thread_dep])
