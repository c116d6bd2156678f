telemetry_PROTOS := figures otlp
# `cell trace` is the command's other name.
telemetry_VERBS := trace
telemetry_ARCHIVES := $(HTTP_LIB)
telemetry_LIBS := $(HTTP_LIBS)
telemetry_HEADERS := $(HTTP_HEADERS)
telemetry_CMD_SOURCES := $(addprefix cells/telemetry/,exposition.c span.c traces.c metrics.c)
telemetry_IMPURE := http rpc_trace scrape shared sources targets
telemetry_MAX_KIB := 1350
# Its two functions only jump to libcell, which then takes one jump and not two.
$(O)/obj/cells/telemetry/client/record.o: private CELL_CFLAGS += -fno-plt
