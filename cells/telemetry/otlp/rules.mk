# exchange.c reads no clock, but takes strptime() from <time.h>.
telemetry_IMPURE += otlp/exchange otlp/export otlp/sender
