cli_admin_sources = custom_target(kwargs: joined, input: files(
  'broker.cc',
  'cluster.cc',
  'cluster_events.cc',
  'cluster_health.cc',
  'cluster_recover.cc',
  'config.cc',
  'debug.cc',
  'diagnosis.cc',
  'disk.cc',
  'doctor.cc',
  'features.cc',
  'group.cc',
  'group_change.cc',
  'leader.cc',
  'log.cc',
  'log_print.cc',
  'offsets_file.cc',
  'plugin.cc',
  'plugin_check.cc',
  'plugin_files.cc',
  'plugin_new.cc',
  'profile.cc',
  'quota.cc',
  'reassign.cc',
  'security.cc',
  'security_files.cc',
  'survey.cc',
  'topic.cc',
  'topic_trim.cc',
  'topic_verify.cc',
  'txn.cc',
  'txn_change.cc',
  'user.cc',
))

plugin_templates = {}
foreach name, path : {'header': 'include/mq/plugin.h', 'policy': 'examples/policy.c', 'store': 'examples/store.c',
                      'build_file': 'examples/meson.build.in'}
  plugin_templates += {name: import('fs').read('../../../subprojects/mq-plugin' / path)}
endforeach
configure_file(input: 'plugin_templates.h.in', output: 'plugin_templates.h', configuration: plugin_templates)
