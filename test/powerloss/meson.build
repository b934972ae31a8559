# Tests find both files in the directory that MQ_POWERLOSS names.
powerloss_library = shared_module('powerloss', 'preload.cc', name_prefix: '', dependencies: thread_dep,
  cpp_args: '-U_FORTIFY_SOURCE')  # fortified headers have their own definition of open64
configure_file(input: 'powerloss', output: 'powerloss', copy: true)
powerloss_dir = meson.current_build_dir()
if not meson.is_cross_build()  # it loads the library into this machine's Python
  test('powerloss', python, args: files('../cluster/run.py', 'powerloss_test.py'), suite: 'unit', env: {'MQ_POWERLOSS': powerloss_dir},
    depends: powerloss_library, timeout: 120)
endif
