telemetry_uses = [base_dep, config_dep, metrics_dep, metadata_dep, runtime_dep]
telemetry_lib = static_library('telemetry',
  custom_target(kwargs: joined, input: files('otlp.cc', 'pacing.cc', 'reports.cc', 'subscriptions.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, telemetry_uses, record_dep])
telemetry_dep = declare_dependency(link_with: telemetry_lib, include_directories: src_inc, dependencies: telemetry_uses)
