elections_lib = static_library('elections',
  custom_target(kwargs: joined, input: files('comeback.cc', 'elections.cc', 'hand_overs.cc', 'leaderless.cc', 'log_comparison.cc',
    'partition_invariants.cc', 'returning_leaders.cc', 'safety_settings.cc', 'unsynced_brokers.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, base_dep, config_dep, metadata_dep])
elections_dep = declare_dependency(link_with: elections_lib, include_directories: src_inc, dependencies: [base_dep, config_dep, metadata_dep])
