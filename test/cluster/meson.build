# Real processes, real files and sockets. Each file runs one after the other; MQ_BIN is the binary just built.
cluster_env = environment({'MQ_BIN': mq.full_path()})
foreach name : ['admin', 'completion', 'examples', 'hints', 'security',
                'serve', 'watch', 'pipeline', 'log', 'hostile', 'durability', 'storage', 'compaction', 'group_cli',
                'tour', 'kcat', 'round_trip', 'pipe_faults', 'rebalance',
                'transactions', 'txn_cli', 'delivery', 'quorum', 'members', 'replicas', 'network', 'doctor', 'racks']
  test('cluster ' + name, python, args: [files('run.py'), files(name + '_test.py')], suite: 'cluster', env: cluster_env,
    depends: mq, timeout: 600, is_parallel: false)
endforeach
test('cluster eos', python, args: [files('run.py'), files('eos_test.py')], suite: 'cluster', depends: [mq, eos_worker],
  env: {'MQ_BIN': mq.full_path(), 'MQ_EOS_WORKER': eos_worker.full_path()}, timeout: 600, is_parallel: false)
