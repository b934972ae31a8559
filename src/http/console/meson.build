console_files = custom_target('console', output: ['console_files.cc', 'copyright.console'], depfile: 'console.d',
  command: [python, files('build.py'), '@PRIVATE_DIR@', '@OUTPUT@', '@DEPFILE@'],
  install: true, install_dir: [false, get_option('datadir') / 'doc/mq'])
console_files_source = console_files[0]
