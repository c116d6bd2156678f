consensus_PROTOS := kv logs
consensus_VERBS := recover
# The log and the store on disk: their files, and the threads that write them.
consensus_IMPURE := wal/wal wal/files wal/tail wal/replay kv/kv kv/map kv/folder
# The settings file.
consensus_IMPURE += conf
# What carries out the decisions of raft/, kv/ and member/found.c.
consensus_IMPURE += consensus audit staffing group/beat group/group group/turn rpc/keys rpc/route rpc/watch
consensus_IMPURE += rpc/backup place/mover place/placer
consensus_IMPURE += member/admit member/contact member/found_file member/leader member/members
# The etcd back end: its connections, and what reads a clock or draws an id.
consensus_PKGS += libnghttp2 gnutls
consensus_HEADERS := nghttp2/nghttp2.h gnutls/gnutls.h
consensus_DEBS := libnghttp2-dev libgnutls28-dev
consensus_IMPURE += etcd/transport etcd/channel etcd/client etcd/commit etcd/lease etcd/watch
consensus_IMPURE += etcd/restore etcd/witness
# These rewrite a member's files.
consensus_IMPURE += repair/order repair/recover
# The command reads whose files it recovers, and judges them.
consensus_CMD_SOURCES += $(addprefix cells/consensus/,member/found.c member/found_file.c repair/judge.c)
# The command reads the backup that it saves.
consensus_CMD_SOURCES += $(addprefix cells/consensus/kv/,backup.c buffer.c piece.c record.c)
consensus_MAX_KIB := 1400
