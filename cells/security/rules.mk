security_PROTOS := security_keys
security_IMPURE := keys/ids subject/saved_keys subject/verify subject/versions
security_ARCHIVES := $(MEMBERSHIP_LIB)
security_MAX_KIB := 1020
