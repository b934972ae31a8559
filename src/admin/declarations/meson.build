declarations_lib = static_library('declarations',
  custom_target(kwargs: joined, input: files(
    '../plans/apply.cc', '../plans/effects.cc',
    'export.cc', 'fields.cc', 'reader.cc', 'toml_schema.cc', 'toml_tree.cc', 'yaml_schemas.cc', 'yaml_tree.cc')),
  override_options: cold_options, include_directories: src_inc,
  dependencies: [cold_pch_dep, base_dep, config_dep, formats_dep, metadata_dep, security_dep, controller_dep, toml_dep, yaml_dep])
declarations_dep = declare_dependency(link_with: declarations_lib, include_directories: src_inc)
