record_lib = static_library('record', custom_target(kwargs: joined, input: files('aborted_filter.cc', 'batch.cc', 'builder.cc', 'compression.cc', 'lz4_speeds.cc', 'recompress.cc', 'records.cc', 'validate.cc')),
  include_directories: src_inc, dependencies: [hot_pch_dep, profile_dep, base_dep, zstd_dep, lz4_dep, xxhash_dep, zlib_dep, snappy_dep])
record_dep = declare_dependency(link_with: record_lib, include_directories: src_inc, dependencies: [base_dep])
