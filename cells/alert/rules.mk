alert_MAX_KIB := 300
