test_MAX_KIB := 500
