blob_PKGS := nettle libxxhash
blob_HEADERS := nettle/sha2.h
blob_DEBS := nettle-dev
blob_PROTOS := blob_peer
blob_ARCHIVES := $(O)/lib/libcell-blob.a $(MEMBERSHIP_LIB)
blob_IMPURE := bucket collect content copies disk disk_write erase names peers peer_rpc
blob_IMPURE += backup holder inventory orphans program release rename repair rotate upkeep upload
blob_MAX_KIB := 1210
