backup_IMPURE := program schedule session
