# The same bodies in the real and in the simulated world.
test('parity', executable('parity_test', 'parity_test.cc', 'world.cc',
  dependencies: [unit_dep, runtime_uv_dep, sim_world_dep]), suite: 'unit')
