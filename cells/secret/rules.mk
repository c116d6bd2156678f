# These read a clock, draw nonces, or wait for others.
secret_IMPURE := access copies credentials health holders rotate shared vault
secret_CMD_SOURCES := cells/secret/grants.c cells/secret/record.c
secret_ARCHIVES := $(MEMBERSHIP_LIB)
secret_MAX_KIB := 740
