# It reads JSON with the code of the commands.
influx_ARCHIVES := $(O)/lib/libcell-influx.a $(COMMAND_LIB)
influx_PROTOS += influx_sink
influx_IMPURE := admin server sink table
influx_MAX_KIB := 800
