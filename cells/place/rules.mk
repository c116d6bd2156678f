place_MAX_KIB := 200
