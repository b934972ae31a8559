project('mq', 'cpp', 'c',
  version: '0.10.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: ['warning_level=3', 'buildtype=debugoptimized', 'b_ndebug=false', 'b_lundef=false',
                    'default_library=static'])

cpp = meson.get_compiler('cpp')
# clang builds the sanitizers, the fuzzers, the packages and arm64, with GCC's library.
if not cpp.compiles('#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= 16);', name: 'libstdc++ 16')
  error('mq needs GCC 16, which conda-forge has as gxx, and the container image gcc:16 too; see mq-install(7)')
endif
is_gcc = cpp.get_id() == 'gcc'

# The versions of Debian 12, the oldest that are tested. An older library would fail minutes into the build.
too_old = []
foreach name, least : {'CLI11': '2.1', 'fmt': '9.1', 'kj': '0.9', 'libcurl': '7.88', 'liblz4': '1.9.4', 'libuv': '1.44',
                       'libzstd': '1.5', 'nlohmann_json': '3.11', 'openssl': '3.0', 'rdkafka': '2.0', 'spdlog': '1.10', 'tomlplusplus': '3.3'}
  library = dependency(name, required: false)
  if library.found() and library.version().version_compare('<' + least)
    too_old += '@0@ is @1@, and mq needs @2@'.format(name, library.version(), least)
  endif
endforeach
if too_old.length() > 0
  error('The libraries of this system are too old: ' + '; '.join(too_old) + '. Build on Debian 12 or 13; see mq-install(7).')
endif

# Debian's meson does not know these levels by name.
add_project_arguments('-std=c++23', language: 'cpp')
add_project_arguments('-std=gnu23', language: 'c')
add_project_arguments('-fvisibility=hidden', '-fvisibility-inlines-hidden', '-fno-omit-frame-pointer', '-mno-omit-leaf-frame-pointer',
  '-Wno-unused-parameter', '-Wno-missing-field-initializers', '-Wno-sign-compare', '-Wimplicit-fallthrough', language: 'cpp')
if is_gcc
  # The first warns only inside the standard library, of what cannot happen. The second objects to joined sources.
  add_project_arguments('-Wno-maybe-uninitialized', '-Wno-subobject-linkage', language: 'cpp')
  # An object depends on the headers of its precompiled header too. It does not name its checkout, so that a compiler
  # cache can serve another one.
  add_project_arguments('-fpch-deps', '-fdebug-prefix-map=' + meson.project_build_root() + '=.', language: 'cpp')
  # The compiler collects its garbage less often.
  add_project_arguments('-pipe', '--param=ggc-min-heapsize=1048576', language: 'cpp')
else
  add_project_arguments('-Wno-gnu-zero-variadic-macro-arguments', '-Wno-vla-cxx-extension', '-Wthread-safety', language: 'cpp')
  # A precompiled header is told from its content: times would make one out of a compiler cache useless.
  add_project_arguments('-Xclang', '-fno-pch-timestamp', '-ffile-compilation-dir=.', language: 'cpp')
  # Without it, every unit instantiates the templates of its precompiled header again.
  add_project_arguments('-fpch-instantiate-templates', language: 'cpp')
endif
if get_option('debug') and not get_option('debug_variables')
  # Backtraces and profiles need lines alone; types and variables cost much of a build's time.
  add_project_arguments('-g1', language: 'cpp')
endif
if host_machine.cpu_family() != 'x86_64'
  # Compute as x86-64 does, where most tests run: char is signed, and a product is rounded before it is added.
  add_project_arguments('-fsigned-char', '-ffp-contract=off', language: ['c', 'cpp'])
endif

# Hardening as in Debian's packages. A sanitizer has its own checks, which the fortified functions of glibc would bypass.
if get_option('b_sanitize') != 'none'
  add_project_arguments('-D_GLIBCXX_ASSERTIONS', language: 'cpp')
elif get_option('hardening')
  add_project_arguments(cpp.get_supported_arguments('-fstack-protector-strong', '-fstack-clash-protection'), language: ['c', 'cpp'])
  # Some compilers and packagers choose a level themselves.
  if get_option('optimization') != '0' and cpp.get_define('_FORTIFY_SOURCE', args: '-O2') == ''
    add_project_arguments('-D_FORTIFY_SOURCE=2', language: ['c', 'cpp'])
  endif
  add_project_link_arguments('-Wl,-z,relro,-z,now', language: ['c', 'cpp'])
endif

if get_option('fuzzers')
  # All code tells libFuzzer where it has been, not only the targets.
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'cpp')
elif get_option('b_sanitize') == 'address,undefined'
  # These checks guard every member access and call, and take two fifths of the compile time. The fuzzers keep them.
  add_project_arguments('-fno-sanitize=null,vptr,alignment,function', language: 'cpp')
endif
if get_option('b_sanitize') != 'none' and not get_option('fuzzers')
  # The release build checks the same code for warnings and wrong format strings.
  add_project_arguments('-w', '-DFMT_CONSTEVAL=', language: 'cpp')
endif

thread_dep = dependency('threads')
fmt_dep = dependency('fmt')
# Static: resolving the symbols of these five costs every command a third of its start and 2 MiB (perf/README.md).
kj_dep = [dependency('kj', static: true), dependency('kj-async', static: true)]
kj_http_dep = dependency('kj-http', static: true)
capnp_dep = [dependency('capnp', static: true), dependency('capnp-rpc', static: true)]
uv_dep = dependency('libuv')
uring_dep = dependency('liburing', version: '>=2.3', static: true, required: get_option('io_uring'))
isal_dep = dependency('libisal')
zstd_dep = dependency('libzstd')
lz4_dep = dependency('liblz4')
zlib_dep = dependency('zlib')
snappy_dep = dependency('snappy')
xxhash_dep = dependency('libxxhash')
toml_dep = dependency('tomlplusplus')
yaml_dep = dependency('yaml-0.1', static: true)
spdlog_dep = dependency('spdlog')
systemd_dep = dependency('libsystemd').partial_dependency(compile_args: true)  # loaded when needed
json_dep = dependency('nlohmann_json')
simdjson_dep = cpp.find_library('simdjson', has_headers: 'simdjson.h')
re2_dep = dependency('re2')
cpp.has_header('protozero/pbf_reader.hpp', required: true)
rdkafka_dep = dependency('rdkafka')
cli11_dep = dependency('CLI11')
ssl_dep = dependency('openssl')
cjose_dep = [dependency('cjose'), dependency('jansson')]
curl_dep = dependency('libcurl')  # loaded when needed
cpp.has_header('gssapi/gssapi_ext.h', required: true)  # MIT Kerberos, loaded when needed
mq_plugin_dep = subproject('mq-plugin').get_variable('mq_plugin_dep')
plugin_install_dir = subproject('mq-plugin').get_variable('plugin_dir')

allocator_link_args = []
if get_option('allocator') == 'mimalloc' and get_option('b_sanitize') == 'none'
  if not cpp.find_library('mimalloc', required: false).found()
    error('mimalloc is missing: install libmimalloc-dev, or configure with -Dallocator=system')
  endif
  # libstdc++ comes first, so that its operator new stays in use and calls malloc. That of mimalloc aborts where it should
  # throw std::bad_alloc, and bypasses a preloaded profiler.
  allocator_link_args = ['-Wl,--push-state,--no-as-needed,-lstdc++,-lmimalloc,--pop-state']
endif

# Only for the libraries that perf/train.py exercises, because the compiler optimizes code without counts for size.
profile_args = []
if get_option('profile') == 'generate'
  profile_args = ['-fprofile-generate', '-mllvm', '-vp-counters-per-site=8']
  add_project_link_arguments('-fprofile-generate', language: 'cpp')
elif get_option('profile') != ''
  # The warning is about inline functions whose copies differ between levels of optimization.
  profile_args = ['-fprofile-use=' + get_option('profile'), '-flto=thin', '-Wno-backend-plugin']
endif
profile_dep = declare_dependency(compile_args: profile_args)

python = find_program('python3', version: '>=3.15')

# custom_target(kwargs: joined, input: SOURCES) joins a target's sources into a few translation units (etc/scripts/unity.py).
# Each spare unit costs a start of the compiler, so only the large targets take joined_many.
foreach name, count : {'joined': 4, 'joined_many': 8}
  units = []
  foreach number : range(count)
    units += 'unit@0@.cc'.format(number)
  endforeach
  set_variable(name, {'output': units, 'command': [python, files('etc/scripts/unity.py'), '@INPUT@', '--out', '@OUTPUT@']})
endforeach

# Code outside the path of produce and fetch is optimized for size, which takes two thirds of the compile time.
cold_options = get_option('optimization') in ['2', '3'] ? ['optimization=s'] : []

# Each optional part adds its name here: with '' if it is built, or else with the reason.
parts = {'io_uring': uring_dep.found() ? '' : 'it needs liburing 2.3'}

subdir('src')
# Debian's C++ runtime is older than this compiler's, so an installed mq has its own.
foreach name : ['libstdc++.so.6', 'libgcc_s.so.1']
  file = run_command('sh', '-c', 'realpath -e "$("$@")"', 'sh', cpp.cmd_array(), '-print-file-name=' + name, check: true).stdout().strip()
  install_data(file, rename: name, install_dir: 'lib/mq/libraries', install_mode: 'rw-r--r--')
  runtime_folder = import('fs').parent(file)
endforeach
# The linker keeps the first copy of each template instance. So the fully optimized libraries come first.
data_path = [base_lib, runtime_lib, runtime_uv_lib, record_lib, wire_lib, storage_lib, replica_lib, kafka_lib, peer_lib,
             metadata_lib, metrics_lib, tls_lib, formats_lib, cli_lib]
mq = executable('mq', 'src/main.cc', link_whole: data_path, dependencies: [cli_dep], install: true, pie: true,
  # The C++ runtime is there, and the libraries of the tarball.
  # Without new dtags, the path also holds for their libraries and for plugins.
  install_rpath: '$ORIGIN/../lib/mq/libraries', build_rpath: is_gcc ? '' : runtime_folder,
  link_args: allocator_link_args + cpp.get_supported_link_arguments('-Wl,--disable-new-dtags', '-Wl,--gc-sections'))
subdir('plugins/support')
subdir('plugins')
alias_target('plugins', mq, plugin_files)
subdir('etc')

left_out = []
foreach name, reason : parts
  if reason != '' and get_option(name).disabled()
    reason = 'the option is disabled'
  endif
  left_out += reason == '' ? [] : f'The part "@name@" is left out: @reason@.'
  summary(name, reason == '' ? 'built' : 'left out: ' + reason, section: 'Optional parts')
endforeach
# For ./dev and etc/scripts/package.
configure_file(output: 'left-out.txt', command: ['echo', '-n', ' '.join(left_out)], capture: true)

if get_option('tests')
  if left_out.length() > 0
    error('The tests need every part of mq. ' + ' '.join(left_out))
  endif
  cpp.has_header('doctest/doctest.h', required: true)  # Debian 13 has no pkg-config file for it
  doctest_dep = declare_dependency()
  subdir('perf/capped_disk')
  subdir('perf/delay_line')
  subdir('test')
  subdir('perf/micro')
  subdir('perf/kafka/loadgen')
endif
