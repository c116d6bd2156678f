web_MAX_KIB := 200
