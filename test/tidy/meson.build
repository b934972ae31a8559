test('tidy', python, args: files('tidy.py'), suite: 'tidy', depends: [], timeout: 120)
test('tidy finds planted faults', python, args: [files('tidy.py'), '--self-test'], suite: 'tidy')
test('generated pages are fresh', executable('pages', 'pages.cc', dependencies: [cli_dep, config_dep]),
  args: [meson.project_source_root()], suite: 'tidy')
test('links', python, args: files('../cluster/run.py', 'links_test.py'), suite: 'tidy', timeout: 120)
foreach list : run_command('find', meson.project_source_root() / 'test/sim', '-name', 'planted*.py', check: true).stdout().strip().split('\n')
  name = import('fs').stem(list)
  test(name + ' faults are there', python, args: [list, '--list'], suite: 'tidy')  # each one still has its place in the code
  # It edits src/ and rebuilds, so it runs last and alone.
  test('long ' + name, python, args: [list, '--build', meson.project_build_root()], suite: 'long', timeout: 0, is_parallel: false, priority: -9)
endforeach
test('long files compile alone', python, args: [files('compile_alone.py'), '--build', meson.project_build_root()], suite: 'long',
  timeout: 3600, is_parallel: false)
test('lint', python, args: [files('lint.py'), '--build', meson.project_build_root()], suite: 'lint', timeout: 1800, priority: 100,
  is_parallel: false)  # it uses every core
foreach name : ['lint', 'tally']
  test(name + ' self-test', python, args: files('../cluster/run.py', name + '_test.py'), suite: name == 'lint' ? 'lint' : 'tidy', timeout: 300)
endforeach
