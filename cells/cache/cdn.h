/* The CDN of this node: its settings, and the requests that purge it. */
#pragma once

#include "client/store.h"
#include "settings.h"

#include "cache.cell.h"

struct cdn {
	const char *urls; /* with commas between them; NULL: there is no CDN */
	const struct cdn_kind *kind;
	const char *token_secret; /* or NULL */
	char header[MEMO_TAG_HEADER_MAX + 1];
	uint64_t node; /* a hash of its name */
	uint64_t n_purges;
	bool has_failed; /* the last time */
};

/* Read the settings. Returns 0 or CELL_INVALID_ARGUMENT. */
int cdn_init(struct cdn *cdn, struct cell_call *call);

/* For the processes of CELL, which is the id of a scope. */
struct cache_tagging cdn_tagging(const struct cdn *cdn, uint64_t cell);

/* Purge the names of IN, which are those of CELL, at each URL. Waits. Returns as Purge of
 * cache.proto. */
int cdn_purge(struct cdn *cdn, struct cell_call *call, uint64_t cell,
	      const struct cache_tags *in);
