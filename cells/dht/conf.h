/*
 * The cell's settings: the section [dht] of dht.conf, and of the file `joined`.
 * See cell-dht(8).
 */
#pragma once

#include "kad/node.h"

#include <cell/error.h>

#define CONF_TEXT_MAX      16384
#define CONF_BOOTSTRAP_MAX 16
#define CONF_PEERS_MAX     32
#define CONF_PORT          7511
#define CONF_HOST_SIZE     255

struct conf_endpoints {
	struct endpoint items[CONF_PEERS_MAX];
	unsigned n;
};

struct conf_name {
	char host[CONF_HOST_SIZE];
	uint16_t port;
};

/* Nodes to join through: CONF_BOOTSTRAP_MAX in all. */
struct conf_seeds {
	struct conf_endpoints addresses;
	struct conf_name names[CONF_BOOTSTRAP_MAX];
	unsigned n_names;
};

struct conf {
	struct conf_endpoints listen; /* one at most */
	struct conf_seeds bootstrap;
	struct conf_endpoints peers;
	uint64_t max_bytes;
	struct kad_config kad;
};

struct conf conf_default(void);

/*
 * Add TEXT: an address or a host name, with or without a port. Nothing is looked up. 0 or
 * CELL_INVALID_ARGUMENT.
 */
int conf_seeds_add(struct conf_seeds *seeds, const char *text, struct cell_error *err);

static inline bool conf_seeds_are_empty(const struct conf_seeds *seeds)
{
	return !seeds->addresses.n && !seeds->n_names;
}

/* 0, or CELL_INVALID_ARGUMENT with PATH, line and column. */
int conf_parse(struct conf *ret_conf, const char *path, const char *text, size_t len,
	       struct cell_error *err);

/* The addresses of CONF, as the text of `joined`. */
void conf_print(char out[CONF_TEXT_MAX], const struct conf *conf);
