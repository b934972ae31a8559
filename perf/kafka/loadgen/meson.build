# Built on demand, by `./dev bench`. -O1 is enough: the time goes to librdkafka and the kernel.
executable('loadgen', 'main.cc', 'syncing_server.cc',
  custom_target(kwargs: joined, input: files('client.cc', 'discard.cc', 'failover.cc', 'latency.cc', 'measure.cc', 'raw.cc', 'throughput.cc')),
  cpp_args: '-O1', dependencies: [cli11_dep, json_dep, rdkafka_dep, record_dep, thread_dep, uring_dep, wire_dep], build_by_default: false)
