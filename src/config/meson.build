# toml++ is included by toml.cc alone: it is slow to compile.
config_lib = static_library('config', custom_target(kwargs: joined, input: files('alter.cc', 'broker_checks.cc', 'broker_config.cc', 'broker_overrides.cc', 'broker_settings.cc', 'group_settings.cc', 'group_type_settings.cc',
  'http_api.cc', 'java_security_keys.cc', 'reference.cc', 'security_checks.cc', 'security_settings.cc', 'server_properties.cc', 'setting.cc',
  'kafka_names.cc', 'kafka_security.cc', 'subscription_settings.cc', 'text.cc', 'tier_settings.cc', 'toml.cc', 'topic_settings.cc', 'unit_values.cc', 'unused_settings.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, base_dep, toml_dep, re2_dep])
config_dep = declare_dependency(link_with: config_lib, include_directories: src_inc, dependencies: [base_dep])
