# Tests with real processes, files and sockets. Every SUBJECT_test.py of this folder is a test; MQ_BIN is the binary just built.
cluster_env = environment({'MQ_BIN': mq.full_path(), 'MQ_EOS_WORKER': eos_worker.full_path()})
cluster_files = run_command(python, '-c', 'import glob, sys; print(*sorted(glob.glob("*_test.py", root_dir=sys.argv[1])))',
  meson.current_source_dir(), check: true).stdout().split()
foreach file : cluster_files
  test('cluster ' + file.replace('_test.py', ''), python, args: files('run.py', file), suite: 'cluster', env: cluster_env,
    depends: [mq, eos_worker], timeout: 600, is_parallel: false)
endforeach
