# Only pg/ sees libpq. The other files listed here wait for it.
postgres_PKGS := libpq
postgres_HEADERS := libpq-fe.h
postgres_DEBS := libpq-dev
postgres_DRIVER := yes
postgres_IMPURE := pg/pg pg/connect pg/error pg/statement catalog rpc/commit rpc/twophase
postgres_IMPURE += replica rpc/attempt rpc/group rpc/reorder rpc/reorder_need rpc/skew
postgres_IMPURE += rpc/blind rpc/refresh rpc/whole
postgres_IMPURE += rpc/hold rpc/hold_pool rpc/lone rpc/recheck rpc/trip rpc/trip_read rpc/trip_write
postgres_MAX_KIB := 1590
postgres_TEST_DEBS := postgresql
