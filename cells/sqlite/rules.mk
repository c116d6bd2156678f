sqlite_PKGS := sqlite3
sqlite_CMD_PKGS := sqlite3
sqlite_HEADERS := sqlite3.h
sqlite_LEAST := sqlite3 >= 3.40
sqlite_DEBS := libsqlite3-dev
# These files use the disk or read clocks.
sqlite_IMPURE := file/catalog file/db file/origin file/replies file/store file/writer macros/claim rpc/changes rpc/query
sqlite_MAX_KIB := 1350
