security_PROTOS := security_keys
security_MAX_KIB := 1000
