backup_IMPURE := program schedule session
backup_MAX_KIB := 1184
