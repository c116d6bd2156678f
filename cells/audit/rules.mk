audit_SHARED := yes
audit_IMPURE := copies holder signers spool upkeep writer
audit_MAX_KIB := 600
