# What `meson install` puts beside the binary. Nothing goes to /etc: it would overwrite what was edited there.
datadir = get_option('datadir')
configure_file(input: 'mq.service.in', output: 'mq.service', install_dir: 'lib/systemd/system',
  configuration: {'bindir': get_option('prefix') / get_option('bindir')})
install_data('mq.sysusers', rename: 'mq.conf', install_dir: 'lib/sysusers.d')
install_data('../README.md', '../LICENSE', install_dir: datadir / 'doc/mq')
install_data('monitoring/alerts.yml', 'monitoring/grafana.json', install_dir: datadir / 'mq')
install_data('image/common', 'image/entrypoint', 'image/kafka-tool', 'image/run-as-kafka', install_dir: datadir / 'mq/image')  # for the Containerfile
custom_target(input: 'mq.toml', output: 'mq.toml', capture: true, install: true, install_dir: datadir / 'mq',
  command: ['sed', '-e', 's|^# data.dir = .*|data.dir = "/var/lib/mq"|', '-e', 's|^# http.listen = .*|http.listen = ["127.0.0.1:9644"]|',
    '-e', 's|^# http.api.enable = .*|http.api.enable = true|', '-e', '1s/Every setting is commented out and/A setting that is commented out/', '@INPUT@'])
foreach shell, place : {'bash': ['bash-completion/completions', 'mq'], 'zsh': ['zsh/site-functions', '_mq'],
                        'fish': ['fish/vendor_completions.d', 'mq.fish']}
  custom_target(shell + '-completion', output: place[1], command: [mq, 'completion', shell], capture: true,
    install: true, install_dir: datadir / place[0])
endforeach
parts += {'man': get_option('man').disabled() ? 'the option is disabled' : ''}
if not get_option('man').disabled()
  meson.add_install_script(python, convert_pages, 'install', lowdown.full_path(), meson.project_source_root() / 'man', get_option('mandir'))
endif
