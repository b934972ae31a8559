mq_raft_sim = executable('mq_raft_sim', custom_target(kwargs: joined, input: files('checks.cc', 'disk.cc', 'main.cc', 'run.cc', 'world.cc')), dependencies: raft_dep)
test('sim raft', mq_raft_sim, args: ['--suite'], suite: 'sim', timeout: 300)
test('sim raft fresh', mq_raft_sim, args: ['--fresh', '20'], suite: 'sim', timeout: 120)
