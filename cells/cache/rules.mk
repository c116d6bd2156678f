cache_PKGS := hiredis
# The store and the flights are those of the run-time library.
cache_ARCHIVES := $(O)/lib/libcell-cache.a
cache_IMPURE := redis relay scope sessions
