# Only pg/ sees libpq. The other files listed here wait for it.
postgres_PKGS := libpq
postgres_IMPURE := pg/pg pg/connect pg/error pg/statement catalog upkeep rpc/commit rpc/twophase
postgres_IMPURE += rpc/expiry
