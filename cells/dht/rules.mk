dht_PKGS := nettle libsodium
dht_LIBS := -lm
# The socket, the loop, the files and the thread. All that decides is in kad/.
dht_IMPURE := dht udp worker membership rpc_value rpc_announce
