# Built on demand: `ninja -C build perf/micro/NAME`. Figures are for people, never for tests.
executable('record_bench', 'record_bench.cc', dependencies: [record_dep], build_by_default: false)
executable('runtime_bench', 'runtime_bench.cc', dependencies: [runtime_uv_dep], build_by_default: false)
executable('metadata_bench', 'metadata_bench.cc', dependencies: [controller_dep, runtime_uv_dep], build_by_default: false)
executable('storage_bench', 'storage_bench.cc', dependencies: [runtime_uv_dep, storage_dep], build_by_default: false)
executable('journal_bench', 'journal_bench.cc', dependencies: [runtime_uv_dep, storage_dep], build_by_default: false)
executable('commit_bench', 'commit_bench.cc', dependencies: [uring_dep, thread_dep], build_by_default: false)
