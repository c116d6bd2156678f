audit_SHARED := yes
audit_IMPURE := copies holder signers spool upkeep writer
audit_ARCHIVES := $(MEMBERSHIP_LIB)
audit_MAX_KIB := 600
