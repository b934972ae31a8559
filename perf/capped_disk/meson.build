# Built on demand, by `./dev bench cloud`. Meson does not look for libfuse3, so no other target needs it.
executable('capped_disk', 'capped_disk.cc', link_args: '-lfuse3', dependencies: cli11_dep, build_by_default: false)
