# These files start threads or read clocks.
celldb_IMPURE += raft/audit raft/keys raft/report upkeep/dump upkeep/export upkeep/survey
