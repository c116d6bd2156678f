security_IMPURE += $(addprefix keys/,admin copies cursors fetch hash_key health keys peers quorum store)
security_CMD_SOURCES += $(addprefix cells/security/keys/,archive.c history.c index.c record.c store.c)
