celldb_IMPURE += gossip/copies gossip/gossip gossip/puller
