api_sources = files(
  'call.cc',
  'explain/client.cc',
  'explain/client_evidence.cc',
  'explain/finding.cc',
  'explain/question.cc',
  'history/client_history.cc',
  'history/event.cc',
  'history/event_file.cc',
  'history/event_search.cc',
  'history/event_store.cc',
  'json.cc',
  'partition_offsets.cc',
  'placement.cc',
  'quota_charge.cc',
  'routes.cc',
  'routes/session.cc',
  'routes/acls.cc',
  'routes/clients.cc',
  'routes/quotas.cc',
  'routes/users.cc',
  'schema.cc',
  'service.cc',
)
api_uses = [admin_dep, json_dep]
# Building JSON inlines much code that no hot path runs, so this folder is optimized for size.
api_options = get_option('optimization') == '2' ? ['optimization=s'] : []
api_lib = static_library('api', custom_target(kwargs: joined, input: api_sources),
  cpp_pch: 'pch/precompiled.h', cpp_args: cpp.get_supported_arguments('-fpch-instantiate-templates'), override_options: api_options,
  include_directories: src_inc, dependencies: [api_uses, formats_dep, record_dep, re2_dep, wire_dep])
api_dep = declare_dependency(link_with: api_lib, include_directories: src_inc, dependencies: api_uses)
