dht_PKGS := nettle libsodium
dht_HEADERS := nettle/sha1.h
dht_DEBS := nettle-dev
dht_LIBS := -lm
# The socket, the loop and the files. All that decides is in kad/.
dht_IMPURE := dht udp membership names rpc_value rpc_announce
dht_MAX_KIB := 600
