test('results of kafka tests', python, args: files('results_test.py'), suite: 'tidy')
test('long kafka', python, args: files('run.py'), suite: ['long', 'kafka'], env: cluster_env, depends: mq, timeout: 7200,
  is_parallel: false)
