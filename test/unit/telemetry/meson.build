test('unit telemetry', executable('telemetry_test', 'telemetry_test.cc', dependencies: [unit_dep, telemetry_dep, record_dep]), suite: 'unit')
