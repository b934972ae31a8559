balance_lib = static_library('balance',
  custom_target(kwargs: joined, input: files('balance_clocks.cc', 'balance_round.cc', 'partition_growth.cc', 'placement.cc',
    'reassign_plan.cc', 'replica_layout.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, elections_dep])
balance_dep = declare_dependency(link_with: balance_lib, include_directories: src_inc, dependencies: [elections_dep])
