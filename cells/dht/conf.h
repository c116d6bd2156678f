/*
 * The cell's settings: the section [dht] of dht.conf, and of the file `joined`.
 * See cell-dht(8).
 */
#pragma once

#include "kad/node.h"

#include <cell/error.h>

#define CONF_TEXT_MAX      16384
#define CONF_BOOTSTRAP_MAX 16
#define CONF_PEERS_MAX     (KAD_SEEDS_MAX - 2 * CONF_BOOTSTRAP_MAX)

struct conf_endpoints {
	struct endpoint items[CONF_PEERS_MAX];
	unsigned n;
};

struct conf {
	struct conf_endpoints listen; /* one at most */
	struct conf_endpoints bootstrap, peers;
	uint64_t max_bytes;
	struct kad_config kad;
};

struct conf conf_default(void);

/* 0, or CELL_INVALID_ARGUMENT with PATH, line and column. */
int conf_parse(struct conf *ret_conf, const char *path, const char *text, size_t len,
	       struct cell_error *err);

/* The addresses of CONF, as the text of `joined`. */
void conf_print(char out[CONF_TEXT_MAX], const struct conf *conf);
