test('unit security', executable('security_test',
  custom_target(kwargs: joined, input: files(
    'access_test.cc',
    'kerberos_rules_test.cc',
    'quota_test.cc',
    'scram_test.cc',
    'principal_rules_test.cc',
    'usage_test.cc',
  )),
  dependencies: [unit_dep, security_dep, sim_world_dep]), suite: 'unit')
