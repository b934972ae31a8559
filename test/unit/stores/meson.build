test('unit stores', executable('stores_test', 's3_test.cc', dependencies: [unit_dep, stores_dep]), suite: 'unit')
