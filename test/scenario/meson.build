# One program per folder that has scenarios; each file of the folder is a test. See scenario.h.
scenario_lib = static_library('scenario', 'scenario.cc')

controller_scenario = executable('controller_scenario', 'controller_scenario.cc', link_with: scenario_lib, cpp_args: '-O0',
  dependencies: [unoptimized_pch_dep, controller_dep])
foreach name : ['stalled', 'topics', 'partitions', 'configs', 'brokers', 'space', 'elections', 'unclean', 'reassignment', 'cancels', 'racks', 'racks_uneven',
              'eligible', 'hot', 'unverified', 'safety', 'away', 'impaired', 'drain', 'eligibility', 'comparisons', 'best_log', 'leaderless', 'unsynced']
  test('scenario controller ' + name, controller_scenario, args: files('controller' / name + '.txt'), suite: 'scenario')
endforeach

groups_scenario = executable('groups_scenario', 'groups_scenario.cc', link_with: scenario_lib, cpp_args: '-O0',
  dependencies: [unoptimized_pch_dep, coordinator_dep, wire_dep, metadata_dep])
foreach name : ['joining', 'rebalancing', 'time', 'static', 'offsets', 'expiry', 'administration', 'restart',
              'consumer', 'consumer_rules', 'consumer_static', 'consumer_offsets', 'consumer_pace', 'consumer_revocations', 'migration', 'migration_rules',
              'kept_offsets', 'namesakes', 'transactions', 'commit_epochs', 'static_restart', 'limits', 'refused_writes', 'assignor_change', 'migration_refusals']
  test('scenario groups ' + name, groups_scenario, args: files('groups' / name + '.txt'), suite: 'scenario')
endforeach

group_types_scenario = executable('group_types_scenario', 'group_types_scenario.cc', link_with: scenario_lib, cpp_args: '-O0',
  dependencies: [unoptimized_pch_dep, coordinator_dep, wire_dep, metadata_dep])
foreach name : ['share_members', 'share_states', 'streams_topology', 'streams_members', 'streams_roles']
  test('scenario group types ' + name, group_types_scenario, args: files('group_types' / name + '.txt'), suite: 'scenario')
endforeach

transactions_scenario = executable('transactions_scenario', 'transactions_scenario.cc', link_with: scenario_lib, cpp_args: '-O0',
  dependencies: [unoptimized_pch_dep, coordinator_dep, wire_dep, metadata_dep])
foreach name : ['producer-ids', 'classic', 'epochs', 'waiting', 'time', 'restart', 'restores', 'administration', 'last_epoch',
              'refused_writes']
  test('scenario transactions ' + name, transactions_scenario, args: files('transactions' / name + '.txt'), suite: 'scenario')
endforeach

plans_scenario = executable('plans_scenario', 'plans_scenario.cc', link_with: scenario_lib, cpp_args: '-O0', dependencies: [unoptimized_pch_dep, admin_dep])
foreach name : ['hanging_transactions', 'leader_transfer', 'decommission', 'moves', 'offset_reset', 'offset_import', 'trim', 'recall', 'hot_leaders']
  test('scenario plans ' + name, plans_scenario, args: files('plans' / name + '.txt'), suite: 'scenario')
endforeach

raft_scenario = executable('raft_scenario', 'raft_scenario.cc', link_with: scenario_lib, cpp_args: '-O0', dependencies: [unoptimized_pch_dep, raft_dep])
foreach name : ['election', 'prevote', 'log_matching', 'figure7', 'commitment', 'durability', 'membership', 'observers', 'patience', 'snapshot',
              'transfer', 'reads', 'bounds', 'contradictions', 'leader_gone']
  test('scenario raft ' + name, raft_scenario, args: files('raft' / name + '.txt'), suite: 'scenario')
endforeach
