# Of the log on disk: its files, and the thread that writes them.
consensus_IMPURE := wal/wal wal/files wal/tail
# The settings file.
consensus_IMPURE += conf
# What carries out the decisions of raft/, kv/ and member/found.c.
consensus_IMPURE += consensus audit group/beat group/group group/turn rpc/keys rpc/route rpc/watch
consensus_IMPURE += member/admit member/found_file member/leader member/members
