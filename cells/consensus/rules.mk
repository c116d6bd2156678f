# Of the log on disk: its files, and the thread that writes them.
consensus_IMPURE := wal/wal wal/files wal/tail
# The settings file.
consensus_IMPURE += conf
