coord_IMPURE := admit hold window
coord_MAX_KIB := 400
