formats_lib = static_library('formats', custom_target(kwargs: joined, input: files('base64.cc', 'decode_note.cc', 'field_filter.cc', 'json_error.cc', 'json_path.cc', 'json_tree.cc', 'record_json.cc', 'record_matcher.cc', 'time_text.cc')),
  include_directories: src_inc, dependencies: [hot_pch_dep, base_dep, kj_dep[0], json_dep, re2_dep, simdjson_dep])
formats_dep = declare_dependency(link_with: formats_lib, include_directories: src_inc, dependencies: [base_dep])
