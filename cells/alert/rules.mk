alert_MAX_KIB := 320
