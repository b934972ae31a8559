# One row per target: the file, what it links, arguments for the compiler. See fuzz.h.
fuzz_targets = [
  ['batch_fuzz', [record_dep]],
  ['metadata_log_fuzz', [controller_dep]],
  ['toml_fuzz', [config_dep]],
  ['declarations_fuzz', [declarations_dep]],
  ['cli_text_fuzz', [cli_dep]],
  ['cli_format_fuzz', [cli_dep]],
  ['plugin_note_fuzz', [plugin_dep, mq_plugin_dep]],
  ['principal_rules_fuzz', [security_dep]],
  ['jks_fuzz', [tls_dep]],
  ['sasl_fuzz', [security_dep]],
  ['token_fuzz', [security_dep]],
  ['telemetry_fuzz', [telemetry_dep, record_dep]],
  ['frame_fuzz', [kafka_dep]],
  ['api_request_fuzz', [api_dep, http_dep]],
  ['wire_request_fuzz', [wire_dep]],
  ['share_state_fuzz', [share_dep]],
  ['storage_files_fuzz', [storage_dep]],
  ['storage_log_fuzz', [storage_dep]],
  ['disk_table_fuzz', [storage_dep]],
  ['journal_fuzz', [storage_dep]],
  ['s3_response_fuzz', [stores_dep]],
  ['schema_decoder_fuzz', [schemas_dep]],
  ['peer_fuzz', [peer_dep], capnp_fix],
  ['tier_objects_fuzz', [tier_dep]],
]

fuzz_main = static_library('fuzz_main', 'fuzz_main.cc', dependencies: base_dep)
foreach target : fuzz_targets
  name = target[0]
  fuzz_args = target.length() > 2 ? target[2] : []
  pch = name in ['s3_response_fuzz', 'schema_decoder_fuzz'] ? [] : unoptimized_pch_dep  # plugins have a Failure of their own
  runs = name == 'jks_fuzz' ? ['--runs', '5000'] : []  # OpenSSL decodes keys slowly
  source = files(name + '.cc')
  test('fuzz ' + name.replace('_fuzz', ''), executable(name + '_smoke', source, link_whole: fuzz_main, cpp_args: fuzz_args + ['-O0'],
    dependencies: [pch, base_dep, target[1]]), args: runs, suite: 'fuzz', timeout: 300)
  if get_option('fuzzers')
    executable(name, source, 'libfuzzer_main.cc', dependencies: [base_dep, target[1]],
      cpp_args: fuzz_args + ['-fsanitize=fuzzer'], link_args: '-fsanitize=fuzzer')
  endif
endforeach
