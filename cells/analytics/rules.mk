analytics_PROTOS += analytics_sink
analytics_IMPURE := admin counts export sink
analytics_MAX_KIB := 700
