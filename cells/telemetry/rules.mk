# `cell trace` is the command's other name; the one place that sees libmicrohttpd is http.c.
telemetry_PKGS := libmicrohttpd
telemetry_VERBS := trace
telemetry_CMD_SOURCES := cells/telemetry/span.c cells/telemetry/traces.c
# exposition.c writes into memory, through stdio.
telemetry_IMPURE := http exposition rpc_trace
