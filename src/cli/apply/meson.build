cli_apply_lib = static_library('cli_apply',
  custom_target(kwargs: joined, input: files('access_guards.cc', 'apply_commands.cc', 'cluster_contents.cc', 'declaration_files.cc', 'plan_runner.cc')),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, cli_common['dependencies']])
