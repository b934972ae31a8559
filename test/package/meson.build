test('package', python, args: files('../cluster/run.py', 'package_test.py'), suite: 'package', env: cluster_env, depends: [mq, plugin_files],
  timeout: 900, is_parallel: false, priority: -3)
