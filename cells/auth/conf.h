/* The file auth.conf, as cell-auth(8) describes it. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdint.h>

#define CONF_FILE     "auth.conf"
#define CONF_TEXT_MAX 65536

/* No token lasts longer, so no revocation is kept longer. */
#define TOKEN_LIFE_MAX_MS (UINT64_C(30) * 24 * 3600 * 1000)

enum conf_tables {
	CONF_TABLES_AUTO,
	CONF_TABLES_LOCAL,
	CONF_TABLES_RAFT,
	CONF_TABLES_ENGINE /* and a further number for each further engine */
};

/* The cell that has the tables of PLACE. */
const char *conf_engine(enum conf_tables place);

/* A line of [issue]: a cell, and the grants that it may give. */
struct conf_entry {
	const char *cell, *grants;
};

struct conf {
	enum conf_tables tables;
	const char *issuer, *audience; /* of our tokens */
	uint64_t token_life_ms, ticket_life_ms, trust_ms;
	uint64_t session_life_ms, reset_life_ms, refresh_grace_ms;
	uint64_t hashers, hash_queue;
	size_t n_entries;
	struct conf_entry *entries; /* in the order of the file */
};

/* An empty TEXT gives the defaults. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int conf_parse(struct conf *ret_conf, struct cell_arena *arena, const char *path,
	       const char *text, size_t len, struct cell_error *err);

/* Whether [issue] lets CELL give GRANT to its users. */
bool conf_lets_grant(const struct conf *conf, const char *cell, const char *grant);
