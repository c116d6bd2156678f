market_PROTOS += market_admin market_peer
market_PKGS := libsodium
market_IMPURE := account admin budget catalog meshes purchase quotes receipts sell settle sweep sync
market_MAX_KIB := 950
