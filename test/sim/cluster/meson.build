mq_sim_sources = files(
  'queue_stories.cc', 'share_clients.cc', 'work_queue.cc',
  'availability.cc', 'bad_bytes.cc', 'balancing.cc', 'cascades.cc', 'monitor.cc',
  'balance_copies.cc', 'balance_disks.cc', 'balance_moves.cc',
  'disk_caps.cc', 'disk_faults.cc', 'disk_operator.cc',
  'answers.cc', 'cluster_client.cc', 'fleet.cc', 'group_history.cc', 'group_members.cc', 'half_done.cc', 'history.cc', 'kafka_client.cc',
  'last_epoch.cc', 'main.cc', 'many_seeds.cc', 'old_age.cc', 'operator.cc', 'outages.cc', 'peer_tls.cc', 'replicas.cc', 'reused_name.cc', 'rollback.cc', 'run.cc',
  'safety_settings.cc', 'scarcity.cc', 'sim_store.cc', 'table.cc', 'tier_episodes.cc', 'tiering.cc', 'transactions.cc',
  'link_owners.cc', 'links.cc', 'restores.cc', 'twin_tables.cc', 'twins.cc', 'workload.cc', 'ledger.cc', 'recoveries.cc',
  'hiding.cc', 'kept_topics.cc', 'keyed_writer.cc', 'remains.cc', 'removals.cc', 'racks.cc', 'running_clients.cc')
# A run spends much of its time in the allocator. The other tests keep glibc's, in which Meson poisons freed memory.
sim_allocator = get_option('b_sanitize') == 'none' ? cpp.find_library('mimalloc', required: false) : []
mq_sim = executable('mq_sim', custom_target(kwargs: joined_many, input: mq_sim_sources),
  override_options: cold_options, cpp_args: '-fPIC',  # as the precompiled header
  dependencies: [replica_pch_dep, sim_world_dep, broker_dep, monitor_dep, tier_dep, wire_dep, record_dep, sim_allocator])
test('sim availability', mq_sim, args: ['--availability', '--jobs', '1', '--runs', '84'], suite: 'sim', timeout: 900)
test('sim bad bytes', mq_sim, args: ['--bad-bytes', '--jobs', '1', '--runs', '40'], suite: 'sim', timeout: 900)
test('sim balance', mq_sim, args: ['--balance', '--jobs', '1', '--runs', '20'], suite: 'sim', timeout: 900)
test('sim cascades', mq_sim, args: ['--cascades', '--jobs', '1', '--runs', '40'], suite: 'sim', timeout: 900)
test('sim cluster', mq_sim, args: ['--suite'], suite: 'sim', timeout: 1500, priority: 50)
test('sim scrub of a closed log', mq_sim, args: ['2031722951'], suite: 'sim', timeout: 120)
test('sim missed recall', mq_sim, args: ['1001544464'], suite: 'sim', timeout: 120)  # with uncommitted records
test('sim fsync after a power loss', mq_sim, args: ['317269155'], suite: 'sim', timeout: 120)
test('sim hiding', mq_sim, args: ['--hiding', '--jobs', '1', '--runs', '24'], suite: 'sim', timeout: 900)
test('sim kept topics', mq_sim, args: ['--kept', '--jobs', '1', '--runs', '40'], suite: 'sim', timeout: 900)
test('sim links', mq_sim, args: ['--links', '--jobs', '1', '--runs', '15'], suite: 'sim', timeout: 900)
test('sim interrupted first copy', mq_sim, args: ['--links', '1198824199'], suite: 'sim')  # of a compacted topic
test('sim hidden divergence', mq_sim, args: ['--links', '1970232541'], suite: 'sim')  # below the source's log start
test('sim queues', mq_sim, args: ['--queues', '--jobs', '1', '--runs', '100'], suite: 'sim', timeout: 900)
test('sim recovery', mq_sim, args: ['--recovery', '--jobs', '1', '--runs', '30'], suite: 'sim', timeout: 900)
test('sim full store', mq_sim, args: ['--tiers', '7330113'], suite: 'sim')  # it fills between an upload and its manifest
test('sim restore during a start', mq_sim, args: ['--kept', '128'], suite: 'sim')  # the log is on its way to kept/
test('sim rival quorums', mq_sim, args: ['--recovery', '7310093'], suite: 'sim')  # an empty node joins the one that gives way
test('sim racks', mq_sim, args: ['--racks', '--jobs', '1', '--runs', '12'], suite: 'sim', timeout: 900)
test('sim removals', mq_sim, args: ['--removals', '--jobs', '1', '--runs', '24'], suite: 'sim', timeout: 900)
test('sim restores', mq_sim, args: ['--restores', '--jobs', '1', '--runs', '20'], suite: 'sim', timeout: 900)
test('sim more seeds', mq_sim, args: ['--jobs', '1', '--runs', '10', '--from', '1307225378'], suite: ['sim', 'quick'], timeout: 900)
test('sim tiers', mq_sim, args: ['--tiers', '--jobs', '1', '--runs', '27'], suite: 'sim', timeout: 900)
