# What the shipped plugins share. runtime/libcurl.h loads libcurl when it is needed.
support_deps = [mq_plugin_dep, curl_dep.partial_dependency(compile_args: true, includes: true), dependency('dl'), fmt_dep, thread_dep]
plugin_support_dep = declare_dependency(dependencies: support_deps, include_directories: include_directories('.'),
  link_with: static_library('plugin_support', dependencies: support_deps, pic: true, override_options: cold_options, build_by_default: false,
    include_directories: src_inc, sources: custom_target(kwargs: joined, input: files('http.cc', 'text.cc'))))
