# Meson notices an added or removed schema file only when it configures: run `meson setup --reconfigure` then.
wire_generate = files('generate.py')
wire_options = ['--apis', '--sources', '2']
wire_generated = custom_target('wire_messages',
  output: run_command(python, wire_generate, wire_options, '--list', meson.current_source_dir() / 'schema',
    check: true).stdout().strip().split('\n'),
  command: [python, wire_generate, wire_options, '--depfile', '@DEPFILE@', '--out', '@OUTDIR@',
    meson.current_source_dir() / 'schema'],
  depend_files: wire_generate,
  depfile: 'wire_messages.d')
wire_headers = []
foreach generated : wire_generated.to_list()
  if generated.full_path().endswith('.h')
    wire_headers += generated
  endif
endforeach

wire_lib = static_library('wire', custom_target(kwargs: joined, input: files('api.cc', 'describe.cc', 'framing.cc', 'reader.cc', 'value.cc', 'writer.cc')), wire_generated,
  include_directories: src_inc, dependencies: [hot_pch_dep, profile_dep, base_dep, json_dep])
wire_dep = declare_dependency(link_with: wire_lib, sources: wire_headers, include_directories: src_inc,
  dependencies: base_dep)
