disks_test = executable('disks_test',
  custom_target(kwargs: joined, input: files('disk_site.cc', 'kept_test.cc', 'locks_test.cc', 'moves_test.cc', 'placement_test.cc')),
  cpp_args: '-DMQ_STORAGE_README="@0@"'.format(meson.project_source_root() / 'src/storage/README.md'),
  dependencies: [unit_dep, storage_dep, sim_world_dep])
test('unit disks', disks_test, suite: 'unit', timeout: 600)
