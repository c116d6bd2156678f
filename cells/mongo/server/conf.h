/* The settings of the file mongo.conf; see cell-mongo(8). Pure. */
#pragma once

#include <cell/error.h>
#include <cell/internal/manifest.h>
#include <mongoc/mongoc.h>

#define CONF_TEXT_MAX 8192

struct conf {
	mongoc_uri_t *uri; /* with our defaults */
	unsigned pool;
	char password_secret[CELL_NAME_MAX + 1]; /* or "" */
};

/*
 * Read LEN bytes of TEXT; free *ret with conf_deinit(). Returns 0, or CELL_INVALID_ARGUMENT
 * with "PATH:line:column: …". No message shows the URI, which may have a password.
 */
int conf_parse(struct conf *ret, const char *path, const char *text, size_t len,
	       struct cell_error *err);
void conf_deinit(struct conf *conf);
