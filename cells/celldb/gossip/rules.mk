celldb_IMPURE += gossip/gossip gossip/puller
