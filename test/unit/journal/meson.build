# Apart from the other tests of storage/, so that the TSan build needs only this file.
test('unit journal', executable('journal_test', 'threads_test.cc', dependencies: [unit_dep, storage_dep, runtime_uv_dep]), suite: 'unit')
