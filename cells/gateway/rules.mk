# tls.c, quic*.c and udp.c carry links; credential.c sees X.509. What decides is in the others.
gateway_PKGS := gnutls libngtcp2 libngtcp2_crypto_gnutls libsodium
gateway_IMPURE := credential link link_listen link_take tls udp quic quic_new quic_port trunk dial peer carry fellow join listen reach multicast nearby
# `cell join` is what people type.
gateway_VERBS := join
