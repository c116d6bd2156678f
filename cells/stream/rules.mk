# It reads schemas and JSON with the code of the commands.
stream_ARCHIVES := $(COMMAND_LIB)
stream_ARCHIVES += $(FOLLOWER_LIB)
stream_CMD_SOURCES := cells/stream/fit.c cells/stream/names.c cells/stream/record.c cells/stream/secrecy.c
stream_PROTOS += topics_backup
stream_IMPURE := alias backup backup_changes backup_store broadcast broker catalog dead declare deliver doubt embedded erase follow group handover inventory lane leftovers majority merge mode move outdated progress queue raft raft_aside raft_copy raft_guest raft_seed reader release renames replay report retention sealing settle stand_in subject survey time_search trial writer
stream_MAX_KIB := 1650
