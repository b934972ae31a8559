http_test = executable('http_test', 'limits_test.cc', 'routes_test.cc', 'server_test.cc',
  dependencies: [unit_dep, api_dep, http_dep, runtime_uv_dep, json_dep])
test('unit http', http_test, suite: 'unit')
# No other test under ASan links api/ and monitor/, which take minutes to compile.
test('http under ASan', http_test, suite: 'long-asan', timeout: 150)
