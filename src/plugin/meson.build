plugin_lib = static_library('plugin',
  custom_target(kwargs: joined, input: files('authenticator_adapter.cc', 'caller.cc', 'contract.cc', 'crash_note.cc', 'directory.cc',
    'decoder_adapter.cc', 'elf_note.cc', 'file_state.cc', 'instance.cc', 'library.cc', 'loader.cc', 'names.cc', 'policy_adapter.cc',
    'private_copy.cc', 'segment_store.cc', 'store_adapter.cc')),
  cpp_args: '-DMQ_HOST_VERSION="@0@"'.format(meson.project_version()),
  override_options: cold_options, include_directories: src_inc, dependencies: [cold_pch_dep, base_dep, kj_dep[0], mq_plugin_dep, thread_dep])
plugin_dep = declare_dependency(link_with: plugin_lib, include_directories: src_inc, dependencies: [base_dep, thread_dep])
