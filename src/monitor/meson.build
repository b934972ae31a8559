monitor_sources = files(
  'finding.cc',
  'finding_json.cc',
  'groups/group_batches.cc', 'groups/group_history.cc',
  'groups/group_progress.cc',
  'groups/group_sweep.cc',
  'groups/group_view.cc',
  'groups/group_watch.cc',
  'groups/lag_curve.cc',
  'groups/lag_reading.cc',
  'history/client_history.cc',
  'history/disk_forecast.cc',
  'history/event.cc',
  'history/event_file.cc',
  'history/event_store.cc',
  'history/heat.cc',
  'history/reasons.cc',
  'history/sampler.cc',
  'rules/brokers.cc',
  'rules/clients.cc',
  'rules/cluster.cc',
  'rules/diagnosis.cc',
  'rules/group_evidence.cc',
  'rules/group_lag.cc',
  'rules/group_rebalances.cc',
  'rules/shares.cc',
  'rules/slow_produce.cc',
)
monitor_uses = [admin_dep, formats_dep, json_dep]
# clang 19 warns of a deprecated call inside libstdc++ 12's stable_sort.
monitor_lib = static_library('monitor', custom_target(kwargs: joined, input: monitor_sources),
  cpp_args: cpp.get_supported_arguments('-Wno-deprecated-declarations'), override_options: cold_options,
  include_directories: src_inc, dependencies: [monitor_uses, wire_dep])
monitor_dep = declare_dependency(link_with: monitor_lib, include_directories: src_inc, dependencies: monitor_uses)
