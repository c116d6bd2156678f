security_IMPURE += keys/admin keys/copies keys/cursors keys/fetch keys/hash_key keys/hashed_rows
security_IMPURE += keys/health keys/introduce keys/keys keys/peers keys/quorum keys/rights keys/store
security_CMD_SOURCES += $(addprefix cells/security/keys/,archive.c history.c index.c lineage.c record.c store.c)
