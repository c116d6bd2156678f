cache_PKGS := hiredis gnutls
cache_HEADERS := hiredis/async.h gnutls/gnutls.h
cache_DEBS := libhiredis-dev libgnutls28-dev
# The store and the flights are those of the run-time library.
cache_ARCHIVES := $(O)/lib/libcell-cache.a
# A preload follows its topic.
cache_CLIENT_USES := stream
cache_IMPURE := cdn redis relay scope sessions tunnel
cache_MAX_KIB := 1100
