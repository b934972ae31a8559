test('package', python, args: files('../cluster/run.py', 'package_test.py'), suite: 'package', env: cluster_env, depends: [mq, plugin_files],
  timeout: 900, is_parallel: false, priority: -3)
test('optional parts', python, args: files('../cluster/run.py', 'parts_test.py'), suite: 'package', timeout: 300,
  env: {'CXX': 'g++ --sysroot=/', 'CC': 'gcc --sysroot=/'})
test('long fresh systems', python, args: files('../cluster/run.py', 'systems_test.py'), suite: 'long', timeout: 0, is_parallel: false)
test('build scripts', python, args: files('../cluster/run.py', 'scripts_test.py'), suite: 'tidy', env: cluster_env, depends: mq, timeout: 120)
if meson.is_cross_build()
  test('packages and demo', python, args: files('../cluster/run.py', 'arm64_test.py'), suite: 'qemu', env: cluster_env, timeout: 900,
    is_parallel: false)
endif
