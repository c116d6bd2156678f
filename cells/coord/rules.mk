coord_IMPURE := admit hold
coord_MAX_KIB := 400
