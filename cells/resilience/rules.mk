resilience_MAX_KIB := 150
