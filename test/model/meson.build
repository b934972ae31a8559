# The build of the other tests does not need Spin.
spin = find_program('spin', required: false)
if not spin.found()
  test('model', find_program('sh'), args: ['-c', 'echo "skipped all searches: spin is not installed"; exit 77'], suite: ['model', 'long'])
  subdir_done()
endif

# Spin writes its files into the working directory. Without -o2 it leaves out the state, which only C code reads.
verifier = custom_target(input: 'search.pml', output: 'pan.c', depend_files: 'search.h',
  command: ['env', '-C', '@OUTDIR@', spin, '-o2', '-a', meson.current_source_dir() / 'search.pml'])
mq_model = executable('mq_model', verifier,
  custom_target(kwargs: joined, input: files('controller.cc', 'hidden.cc', 'promises.cc', 'replicas.cc', 'search.cc', 'steps.cc')),
  # Breadth first finds a shortest counterexample. HC4 stores a hash of each state, and MEMLIM is in MiB.
  c_args: ['-w', '-DBFS', '-DSAFETY', '-DNOFAIR', '-DNOREDUCE', '-DHC4', '-DMEMLIM=6144'],
  dependencies: [replica_dep, controller_dep])
foreach suite, flags : {'model': [], 'long': ['--long']}
  test(suite + ' searches', python, args: [files('run.py'), '--verifier', mq_model, '--jobs', '1', flags], suite: suite, timeout: 7200,
    priority: 40)
endforeach
