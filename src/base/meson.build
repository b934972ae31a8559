base_lib = static_library('base', custom_target(kwargs: joined, input: files('address.cc', 'bytes.cc', 'check.cc', 'crc32c.cc', 'error.cc', 'escape.cc',
  'id.cc', 'java_properties.cc', 'name_pattern.cc', 'random.cc', 'text_file.cc', 'units.cc', 'url_secrets.cc', 'uuid.cc', 'wording.cc')),
  include_directories: src_inc, dependencies: [profile_dep, fmt_dep, isal_dep, kj_dep[0]])
base_dep = declare_dependency(link_with: base_lib, include_directories: src_inc, dependencies: [fmt_dep])
