golden_wire = []
foreach name : ['messages', 'mutated', 'varint']
  golden_wire += custom_target('golden wire ' + name, input: name + '.jsonl.xz', output: name + '.jsonl',
    command: [python, golden_unpack, '@INPUT@', '@OUTPUT@'])
endforeach
golden_wire_dir = meson.current_build_dir()
test('long golden messages', python, args: [files('generate.py'), '--check'], suite: 'long', timeout: 600)
test('python codec', python, args: files('../../cluster/run.py', 'codec_test.py'), suite: 'tidy', timeout: 120)
