# Version 2 of the library has another name.
mongo_PKGS := $(shell pkg-config --exists mongoc2 2>/dev/null && echo mongoc2 || echo libmongoc-1.0)
mongo_HEADERS := mongoc/mongoc.h
mongo_DEBS := libmongoc-dev
mongo_DRIVER := yes
mongo_IMPURE := server/link server/server head session log commit/queue
mongo_IMPURE += provision/claim provision/provision provision/rewrite external/history_file
mongo_MAX_KIB := 1250

# Its tests include the library's headers.
$(O)/obj/tests/unit/mongo/%.o $(O)/obj/tests/fuzz/mongo_%.o: TEST_CFLAGS += $(call pkg_cflags,$(mongo_PKGS))
