security_IMPURE += $(addprefix keys/,admin copies cursors fetch hash_key health keys peers quorum store)
