# Cell's rules find the sources and the tests; see cell-make(7).
include $(shell cellc --makefile)
