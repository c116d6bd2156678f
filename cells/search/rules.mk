# Only sqlite*.c see SQLite, and only words.c the two other libraries.
search_PKGS := sqlite3 libutf8proc
search_LIBS := -lstemmer -lm
search_IMPURE := sqlite sqlite_read sqlite_write index feed
search_CMD_LIBS := -lm
