market_PROTOS += market_admin market_peer market_storage
market_PKGS := libsodium
market_IMPURE := account admin budget catalog expiry meshes purchase quotes receipts sell settle sweep sync
market_IMPURE += buy/buy buy/rpc macros/macros macros/personal storage/bucket storage/rentals
market_ARCHIVES += $(DUE_LIB)
market_MAX_KIB := 1000
market_ON_REQUEST := yes
