disks_test = executable('disks_test',
  custom_target(kwargs: joined, input: files('disk_site.cc', 'moves_test.cc', 'placement_test.cc')),
  dependencies: [unit_dep, storage_dep, sim_world_dep])
test('unit disks', disks_test, suite: 'unit', timeout: 600)
