test('unit stores', executable('stores_test', 's3_test.cc', link_whole: unit_main, cpp_args: '-O0', dependencies: [base_dep, stores_dep]), suite: 'unit')
