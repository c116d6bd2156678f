# It reads schemas and JSON with the code of the commands.
stream_ARCHIVES := $(COMMAND_LIB)
stream_CMD_SOURCES := cells/stream/fit.c cells/stream/names.c cells/stream/record.c cells/stream/secrecy.c
stream_PROTOS += topics_backup
stream_IMPURE := backup broadcast broker catalog dead declare deliver embedded erase follow group lane leftovers majority mode move queue raft raft_copy raft_guest reader release replay report retention sealing settle stand_in subject survey writer
stream_MAX_KIB := 1550
