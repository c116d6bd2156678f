celldb_PROTOS := locator move replica spread tables_backup upkeep
# `cell db` is what people type; restoring looks at a store while no cell has it.
celldb_VERBS := db
celldb_ARCHIVES := $(FOLLOWER_LIB)
celldb_CMD_PKGS := sqlite3
celldb_CMD_LIBS := $(STORE_LIBS)
celldb_CMD_SOURCES := cells/celldb/upkeep/archive.c cells/celldb/move/plan.c
celldb_HEADERS := sqlite3ext.h
celldb_DEBS := libsqlite3-dev
# These files start threads or read clocks.
celldb_IMPURE := rpc/admin engine/group_commit celldb rpc/tools rpc/in_doubt
celldb_IMPURE += peers
celldb_IMPURE += database rpc/backup raft/copy raft/follow raft/forward raft/keeper raft/lead
celldb_IMPURE += raft/history raft/replica raft/route raft/snapshot raft/spool raft/stage
celldb_IMPURE += shard/follow shard/home_backups shard/migrate shard/shards split/fence
celldb_IMPURE += rpc/look rpc/history
celldb_IMPURE += move/location move/mover move/rows move/transfer
celldb_IMPURE += storage/reader rpc/read rpc/expiry rpc/backfill
celldb_IMPURE += query/joined query/library
celldb_MAX_KIB := 3110
