# Under ASan, the tests would spend much of their time in an unoptimized simulator. No precompiled header suits that level.
is_sanitized = get_option('b_sanitize') != 'none'
sim_world_lib = static_library('sim_world',
  custom_target(kwargs: joined, input: files('sim_disk.cc', 'sim_loop.cc', 'sim_network.cc', 'sim_node.cc', 'sim_world.cc')),
  override_options: is_sanitized ? ['optimization=1'] : [], include_directories: src_inc,
  dependencies: [is_sanitized ? [] : hot_pch_dep, runtime_dep])
sim_world_dep = declare_dependency(link_with: sim_world_lib, dependencies: [runtime_dep],
  include_directories: include_directories('.'))
test('sim world', executable('sim_world_test', 'world_test.cc', dependencies: [unit_dep, sim_world_dep]), suite: 'unit')
subdir('cluster')
subdir('raft')
subdir('requests')
