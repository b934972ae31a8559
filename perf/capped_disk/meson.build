# Meson does not look for libfuse3, so a build of other targets does not need it.
capped_disk = executable('capped_disk', 'capped_disk.cc', link_args: '-lfuse3', dependencies: cli11_dep)
