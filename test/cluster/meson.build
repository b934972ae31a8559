# Tests with real processes, files and sockets. Every SUBJECT_test.py of this folder is a test; MQ_BIN is the binary just built.
cluster_variables = {'MQ_BIN': mq.full_path(), 'MQ_EOS_WORKER': eos_worker.full_path(), 'MQ_POWERLOSS': powerloss_dir,
  'MQ_CAPPED_DISK': capped_disk.full_path()}
if allocator_link_args.length() > 0
  cluster_variables += {'MALLOC_PERTURB_': '0'}  # mimalloc ignores it, so it would only slow down the clients
endif
cluster_env = environment(cluster_variables)
cluster_depends = [mq, eos_worker, powerloss_library, plugin_files]
cluster_files = run_command(python, '-c', 'import glob, sys; print(*sorted(glob.glob("*_test.py", root_dir=sys.argv[1])))',
  meson.current_source_dir(), check: true).stdout().split()

# The files run side by side, except these, which run last and alone: they expect a cluster under load to react in time.
cluster_alone = ['eos', 'hostile', 'members', 'mixed_jobs', 'network', 'quorum', 'racks', 'replicas']
# These are also part of `./dev test`.
cluster_quick = ['kcat', 'tour', 'transactions', 'hand_over', 'retention_policy', 'api_topics']
cluster_many_shards = ['kcat', 'tour', 'transactions']
# The suite `threads`, which `./dev test sanitized` runs under TSan.
cluster_threads = cluster_quick + ['shards', 'journal', 'replicas', 'share', 'tier_read', 'link_copy', 'sasl', 'tls', 'slow_lines',
  'acl', 'budgets', 'mixed_jobs', 'neighbours', 'plain_fetch', 'watch']

foreach file : cluster_files
  name = file.replace('_test.py', '')
  suites = ['cluster'] + (name in cluster_quick ? ['quick'] : []) + (name in cluster_threads ? ['threads'] : [])
  suites += name == 'console_types' ? ['quick', 'generated'] : []  # `./dev test --update` runs that suite
  depends = cluster_depends + (name == 'power_cuts' ? [capped_disk] : [])
  test('cluster ' + name, python, args: files('run.py', file), suite: suites,
    env: cluster_env, depends: depends, timeout: 600, is_parallel: name not in cluster_alone,
    priority: name in cluster_alone ? -2 : -1)
  # A test that sets its own number of shards keeps it.
  test('32 shards ' + name, python, args: files('run.py', file), suite: name in cluster_many_shards ? 'cluster' : 'long',
    env: cluster_variables + {'MQ_TEST_SHARDS': '32'}, depends: cluster_depends, timeout: 600, is_parallel: name in cluster_many_shards,
    priority: name in cluster_many_shards ? -1 : -2)
endforeach
test('released', python, args: files('run.py', '../released/released_test.py'), suite: ['cluster', 'quick'], env: cluster_env,
  depends: mq, timeout: 600, priority: -1)
routine = files('run.py', '../routine/routine_test.py')
test('routine', python, args: routine, suite: 'cluster', env: cluster_env, depends: mq, timeout: 600, is_parallel: false, priority: -2)
restore = files('run.py', '../restore/restore_test.py')
test('restore', python, args: restore, suite: 'cluster', env: cluster_env, depends: mq, timeout: 600, priority: -1)

# `./dev test long`
foreach name, args : {
  'kills': [files('crash.py'), '--rounds', '200'],
  'power losses': [files('crash.py'), '--rounds', '200', '--power', powerloss_dir],
  'journal power losses': [files('crash.py'), '--rounds', '200', '--power', powerloss_dir, '--partitions', '100'],
  'power cuts': [files('power_cuts.py'), '--cuts', '200'],
  'exactly once': [files('eos_loop.py'), '--seconds', '600', '--worker', eos_worker.full_path()],
  'fixtures': [files('run.py', 'dev_test.py'), 'the_fixture_for_pytest', 'the_fixture_for_go', 'the_fixture_for_junit'],
  'two weeks of clients': [files('run.py', 'client_state_test.py'), 'two_weeks_at_full_size'],
  'routine': [routine, 'all_operations', 'groups_of_three', 'tls_logins_and_acls', 'dedicated_controllers_and_two_disks',
    'upgrade_from_the_last_release'],
  'restore': [restore, 'every_accident'],
  'damaged files': [files('run.py', 'damaged_files_test.py'), 'every_damage'],
  'soak': files('soak.py'),
  'a million jobs': files('../queue/million_jobs.py'),
  'mixed jobs': [files('run.py', 'mixed_jobs_test.py'), 'long_mixed_workloads'],
  'java reads a restored cluster': [files('run.py', 'tier_s3_test.py'), 'java_reads_a_restored_cluster'],
  'seaweedfs restores': files('run.py', 'seaweed_restore.py'),
  'benchmark clients': [files('run.py', 'benchmarks_test.py'), 'go_clients_refuse_what_they_would_ignore',
    'java_tools_refuse_an_unknown_property', 'kafka_refuses_an_unknown_setting'],
  'export from kafka': files('run.py', 'kafka_export.py'),
  'link copies from kafka': files('run.py', 'link_kafka_copy.py'),
  'link copies with kerberos': [files('run.py', 'kerberos_test.py'), 'a_link_copies_from_kafka'],
  'link copies samples': files('run.py', 'link_kafka_samples.py'),
  'link elections': [files('run.py', 'link_copy_test.py'), 'two_thousand_elections_at_the_source'],
  'kafka tools on disks': files('run.py', 'kafka_log_dirs.py'),
  'migration from kafka': files('run.py', 'kafka_migration.py'),
  'apicurio': files('run.py', 'apicurio_registry.py'),
  'schemathesis': [files('run.py', 'api_schema_test.py'), 'many_generated_requests'],
  'quiet stream': [files('run.py', 'api_http_test.py'), 'a_quiet_stream_outlives_the_limit_of_a_connection'],
}
  test('long ' + name, python, args: args, suite: 'long', env: cluster_env, depends: cluster_depends, timeout: 3600, is_parallel: false)
endforeach
test('long upgrades', python, args: files('run.py', '../released/upgrade_test.py'), suite: 'long', env: cluster_env, timeout: 0,
  is_parallel: false)
test('long sim cluster', mq_sim, args: ['--fresh', '2000'], suite: 'long', timeout: 0)
test('long sim cascades', mq_sim, args: ['--cascades', '--fresh', '1000'], suite: 'long', timeout: 0)
test('sim under ASan', mq_sim, args: ['--fresh', '100'], suite: 'long-asan', timeout: 0)
test('long sim disks', mq_sim, args: ['--fault', 'disks', '--fresh', '500'], suite: 'long', timeout: 0)
test('long sim share', mq_sim, args: ['--fault', 'share', '--fresh', '1000'], suite: 'long', timeout: 0)
test('long sim racks', mq_sim, args: ['--racks', '--fresh', '500'], suite: 'long', timeout: 0)
test('long sim removals', mq_sim, args: ['--removals', '--fresh', '1000'], suite: 'long', timeout: 0)
test('long sim restores', mq_sim, args: ['--restores', '--fresh', '1000'], suite: 'long', timeout: 0)
test('long sim links', mq_sim, args: ['--links', '--fresh', '500'], suite: 'long', timeout: 0)
test('long sim 60 nodes', mq_sim, args: ['--fresh', '1', '--nodes', '60'], suite: 'long', timeout: 0)
test('long sim raft', mq_raft_sim, args: ['--fresh', '2000'], suite: 'long', timeout: 0)
