chain_PKGS := libsecp256k1
chain_HEADERS := secp256k1_recovery.h
chain_DEBS := libsecp256k1-dev
chain_DRIVER := yes
chain_MAX_KIB := 1100
chain_ARCHIVES := $(O)/lib/libcell-chain.a
