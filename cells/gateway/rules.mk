gateway_PROTOS := clocks gateway_alarms gateway_keys mesh
gateway_PKGS := gnutls libngtcp2 libngtcp2_crypto_gnutls libsodium
gateway_HEADERS := ngtcp2/ngtcp2.h ngtcp2/ngtcp2_crypto_gnutls.h
gateway_LEAST := libngtcp2 >= 0.12
gateway_DEBS := libgnutls28-dev libngtcp2-dev libngtcp2-crypto-gnutls-dev
# Sockets, TLS and QUIC. mux/ and roster/ are pure.
gateway_IMPURE := link/link link/listener link/receive link/credential link/tls link/udp
gateway_IMPURE += link/quic link/quic_new link/quic_port link/quic_reset link/quic_accept
gateway_IMPURE += discovery/multicast discovery/reach
# The running daemon: its loop, timers and tasks.
gateway_IMPURE += trunk dial peer peer_link carry dispatch subscriber join membership listen nearby
gateway_IMPURE += clocks clock_jump marks server health keys resolve
# `cell join` is what people type.
gateway_VERBS := join
gateway_MAX_KIB := 1340
