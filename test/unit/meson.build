# One executable per folder of src/, one file per file: test/unit/<folder>/<file>_test.cc.
unit_main = static_library('unit_main', 'main.cc', dependencies: [doctest_dep, base_dep])
# Tests are not optimized: that takes longer than they run. What they test is.
unit_dep = declare_dependency(link_whole: unit_main, compile_args: '-O0', dependencies: [doctest_dep, base_dep])
test_data = meson.current_source_dir() / '..' / 'golden'
subdir('base')
subdir('config')
subdir('metrics')
subdir('runtime')
subdir('wire')
subdir('record')
subdir('raft')
subdir('metadata')
subdir('plugin')
subdir('security')
subdir('admin')
subdir('http')
subdir('kafka')
subdir('cli')
