# Debian lacks yrs. scripts/install-deps.sh builds it with scripts/install-yffi.sh.
collab_PKGS := yffi-0.28.0
collab_HEADERS := libyrs.h
collab_DEBS := cbindgen ca-certificates
collab_NEEDS := the crate yffi, and Rust 1.100 to build that
collab_DRIVER := yes
collab_ARCHIVES := $(COMMAND_LIB)
collab_CMD_SOURCES := cells/collab/name.c
collab_IMPURE := admin content document holder job metrics older route session subject writer
collab_IMPURE += typed/service worker/packet worker/process worker/serve
collab_MAX_KIB := 2000
$(O)/obj/tests/unit/collab/%.o: private CELL_CPPFLAGS += $(call pkg_cflags,$(collab_PKGS))
