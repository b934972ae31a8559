test('tidy', python, args: files('tidy.py'), suite: 'tidy', depends: [])
test('tidy finds planted faults', python, args: [files('tidy.py'), '--self-test'], suite: 'tidy')
test('generated pages are fresh', executable('pages', 'pages.cc', dependencies: [cli_dep, config_dep]),
  args: [meson.project_source_root()], suite: 'tidy')
foreach list : ['planted', 'planted_raft', 'planted_replica']  # each fault of the list still has its place in the code
  test(list + ' faults are there', python, args: [meson.project_source_root() / 'test' / 'sim' / list + '.py', '--list'], suite: 'tidy')
endforeach
