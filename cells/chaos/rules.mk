chaos_MAX_KIB := 200
