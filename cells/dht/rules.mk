dht_PKGS := nettle libsodium
dht_LIBS := -lm
# The socket, the loop and the files. All that decides is in kad/.
dht_IMPURE := dht udp membership names rpc_value rpc_announce
