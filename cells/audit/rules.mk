audit_SHARED := yes
audit_IMPURE := holder spool upkeep writer
audit_MAX_KIB := 600
