# The console's libraries are fetched now, so that a missing one never stops a build half-way.
console_work = meson.current_build_dir() / 'work'
console_script = [python, files('build.py'), console_work]
console_problem = 'the option is disabled'
if get_option('console').allowed()
  console_problem = run_command(console_script, '--prepare', files('package-lock.json'), check: true).stdout().strip()
endif
parts += {'console': console_problem}

if get_option('console').require(console_problem == '', error_message: console_problem).allowed()
  console_files = custom_target('console', output: ['console_files.cc', 'copyright.console'], depfile: 'console.d',
    command: [console_script, '--bundle', '@OUTPUT@', '@DEPFILE@'], install: true, install_dir: [false, get_option('datadir') / 'doc/mq'])
  console_files_source = console_files[0]
else
  console_files_source = files('../no_console.cc')
endif
