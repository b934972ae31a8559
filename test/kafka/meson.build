test('results of kafka tests', python, args: files('results_test.py'), suite: 'tidy')
test('long kafka', python, args: files('run.py'), suite: ['long', 'kafka'], env: cluster_env, depends: mq, timeout: 7200,
  is_parallel: false)
# Alone, because Kafka's tests have short time limits.
test('kafka short', python, args: [files('run.py'), '--short'], suite: 'kafka-short', env: cluster_env, depends: mq, timeout: 600,
  is_parallel: false, priority: -2)
