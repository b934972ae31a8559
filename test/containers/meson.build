foreach name : ['chart', 'compose', 'kubernetes']
  test('long ' + name, find_program('isolated'), args: files(name + '_test.py'), suite: ['long', 'kubernetes'], env: cluster_env,
    depends: [mq, plugin_files], timeout: 3600, is_parallel: false)
endforeach
