telemetry_IMPURE += otlp/export otlp/sender
