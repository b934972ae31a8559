# A precompiled header suits one level of optimization. Meson builds one only for a target's own sources, so an empty
# library owns it, and an empty generated header makes the users wait for that library.
shares_pch = get_option('b_pch')
pch_flag = is_gcc ? '-include' : '-include-pch'
pch_name = is_gcc ? 'precompiled.h' : 'precompiled.h.pch'
empty_source = custom_target(output: 'empty.cc', command: ['touch', '@OUTPUT@'])
foreach level, options : {'hot': [], 'cold': cold_options, 'unoptimized': ['optimization=0']}
  pch = declare_dependency()
  if shares_pch
    owner = static_library(level, empty_source, cpp_pch: '../pch/precompiled.h', override_options: options,
      dependencies: [base_dep, kj_dep, thread_dep], build_by_default: false)
    pch = declare_dependency(compile_args: ['-fPIC', pch_flag, f'src/runtime/pch/lib@level@.a.p' / pch_name],
      sources: custom_target(output: level + '_is_built.h', command: ['touch', '@OUTPUT@'], depends: owner), dependencies: [thread_dep, kj_dep])
  endif
  set_variable(level + '_pch_dep', pch)
endforeach
