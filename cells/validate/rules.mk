validate_MAX_KIB := 100
