test('unit http', executable('http_test', 'limits_test.cc', 'routes_test.cc', 'server_test.cc', dependencies: [unit_dep, api_dep, http_dep, runtime_uv_dep, json_dep]),
  suite: 'unit')
