# These have the timers and sockets; the other files of this folder are pure.
gateway_IMPURE += nat/nat nat/traversal nat/bridge nat/rpc
# Parts of the link layer.
gateway_IMPURE += quic_reset quic_stranger
