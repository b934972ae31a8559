executable('delay_line', 'delay_line.cc', build_by_default: false)
