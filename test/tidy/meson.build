test('tidy', python, args: files('tidy.py'), suite: 'tidy', depends: [])
test('tidy finds planted faults', python, args: [files('tidy.py'), '--self-test'], suite: 'tidy')
test('generated pages are fresh', executable('pages', 'pages.cc', dependencies: [cli_dep, config_dep]),
  args: [meson.project_source_root()], suite: 'tidy')
foreach list : ['planted', 'planted_raft', 'planted_replica', 'planted_safety', 'planted_tier']  # each fault of the list still has its place in the code
  test(list + ' faults are there', python, args: [meson.project_source_root() / 'test' / 'sim' / list + '.py', '--list'], suite: 'tidy')
endforeach
test('lint', python, args: [files('lint.py'), '--build', meson.project_build_root()], suite: 'lint', timeout: 1800, priority: 100,
  is_parallel: false)  # it uses every core
foreach name : ['lint', 'tally']
  test(name + ' self-test', python, args: files('../cluster/run.py', name + '_test.py'), suite: name == 'lint' ? 'lint' : 'tidy', timeout: 300)
endforeach
