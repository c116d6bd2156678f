# Only sqlite*.c see SQLite, and only words.c the two other libraries.
search_PKGS := sqlite3 libutf8proc
search_LIBS := -lstemmer -lm
search_HEADERS := sqlite3.h utf8proc.h libstemmer.h
search_DEBS := libsqlite3-dev libutf8proc-dev libstemmer-dev
search_IMPURE := sqlite sqlite_read sqlite_write index feed
search_CMD_LIBS := -lm
search_MAX_KIB := 780
