# Meson notices a new or removed schema file when it configures: edit this file or run `meson setup --reconfigure`.
metadata_options = ['--namespace', 'mq::metadata', '--folder', 'metadata']
metadata_generated = custom_target('metadata_records',
  output: run_command(python, wire_generate, metadata_options, '--list', meson.current_source_dir() / 'schema',
    check: true).stdout().strip().split('\n'),
  command: [python, wire_generate, metadata_options, '--depfile', '@DEPFILE@', '--out', '@OUTDIR@',
    meson.current_source_dir() / 'schema'],
  depend_files: wire_generate,
  depfile: 'metadata_records.d')
metadata_headers = []
foreach generated : metadata_generated.to_list()
  if generated.full_path().endswith('.h')
    metadata_headers += generated
  endif
endforeach

metadata_lib = static_library('metadata', metadata_generated,
  custom_target(kwargs: joined, input: files('acl.cc', 'hidden.cc', 'image.cc', 'link_records.cc', 'print.cc', 'record.cc', 'replica_trust.cc', 'security_records.cc', 'store_claim.cc')),
  include_directories: src_inc, dependencies: [hot_pch_dep, profile_dep, wire_dep])
metadata_dep = declare_dependency(link_with: metadata_lib, sources: metadata_headers, include_directories: src_inc,
  dependencies: wire_dep)
