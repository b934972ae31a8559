# Cap'n Proto stays inside: nothing of it is in the headers that others include.
capnp_fix = ['-include', 'peer/capnp.h']
peer_schema = []
foreach name : ['raft', 'controller', 'coordinator', 'replication', 'peer']
  peer_schema += custom_target(name + '.capnp', input: name + '.capnp', output: [name + '.capnp.h', name + '.capnp.c++'],
    command: [find_program('capnp'), 'compile', '--src-prefix=@CURRENT_SOURCE_DIR@', '-oc++:@OUTDIR@', '@INPUT@'])
endforeach
peer_schema_lib = static_library('peer_schema', peer_schema, include_directories: src_inc, dependencies: capnp_dep,
  cpp_args: capnp_fix, override_options: ['werror=false', 'warning_level=0'])
peer_lib = static_library('peer', custom_target(kwargs: joined_many, input: files('buffered_stream.cc', 'connection.cc', 'controller_messages.cc', 'coordinator_messages.cc', 'dial.cc', 'fields.cc', 'file_parts.cc', 'handshake.cc', 'identity.cc', 'link.cc', 'methods.cc',
  'raft_links.cc', 'raft_messages.cc', 'replication_links.cc', 'replication_messages.cc', 'replication_server.cc', 'rpc_stream.cc', 'server.cc', 'stored_answer.cc', 'transport.cc')),
  peer_schema[0][0], peer_schema[1][0], peer_schema[2][0], peer_schema[3][0], peer_schema[4][0],
  include_directories: src_inc, cpp_args: capnp_fix, dependencies: [hot_pch_dep, profile_dep, runtime_dep, tls_dep, raft_dep, metadata_dep, capnp_dep])
peer_dep = declare_dependency(link_with: [peer_lib, peer_schema_lib], include_directories: src_inc,
  dependencies: [runtime_dep, raft_dep, metadata_dep, capnp_dep])
