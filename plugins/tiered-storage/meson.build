pugixml_dep = dependency('pugixml', required: get_option('plugin_tiered_storage'))
parts += {'plugin_tiered_storage': pugixml_dep.found() ? '' : 'it needs pugixml'}
if not pugixml_dep.found()
  subdir_done()
endif

# The tests link the same library as the module.
stores_deps = [plugin_support_dep, pugixml_dep, dependency('libcrypto'), json_dep]
stores_lib = static_library('stores', dependencies: stores_deps, pic: true, sources: custom_target(kwargs: joined, input: files(
  'aws_config.cc', 'credential_cache.cc', 'credential_chain.cc', 'directory_store.cc', 's3_location.cc',
  's3_responses.cc', 's3_store.cc', 'sigv4.cc')),
  override_options: cold_options)
stores_dep = declare_dependency(link_with: stores_lib, dependencies: stores_deps, include_directories: include_directories('.'))

plugins += shared_module('tiered-storage', 'plugin.cc', name_prefix: '', dependencies: stores_dep,
  cpp_args: '-DMQ_PLUGIN_VERSION="@0@"'.format(meson.project_version()), install: true, install_dir: plugin_install_dir)
