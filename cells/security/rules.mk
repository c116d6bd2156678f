security_PROTOS := security_keys
security_IMPURE := keys/ids
security_ARCHIVES := $(MEMBERSHIP_LIB)
security_MAX_KIB := 1000
