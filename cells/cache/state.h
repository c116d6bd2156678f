/* The state of the cell `cache`, and what its files share. */
#pragma once

#include "cdn.h"
#include "client/flight.h"
#include "redis.h"

#include "cache.cell.h"
#include "ops_subject.cell.h"

#include <cell/internal/condition.h>
#include <cell/internal/hash.h>
#include <cell/kit.h>
#include <cell/memo.h>

#define SCOPES_MAX 4096
/* A follower that is further behind drops everything. */
#define JOURNAL_NAMES 2048
/* So many reported names are remembered, so that several reports of one count once. */
#define SEEN_NAMES 16384

/* The latest invalidations, for those who follow them. */
struct journal {
	uint64_t position; /* how many there were */
	struct condition grown;
	struct {
		uint64_t cell, name;
	} ring[JOURNAL_NAMES];
};

/* A table that processes watch. */
struct watched {
	struct watched *next;
	uint64_t name;
	unsigned n_sessions;
	uint64_t era; /* changes when reports may have been missed; 0 = they have, just now */
	uint64_t after; /* all commits up to this one are reported */
};

/* The state of one cell, or of one program that cellcore did not start. */
struct scope {
	uint64_t id; /* a hash of its name: the same on all nodes */
	uint16_t number;
	struct cache_usage usage;
	struct watched *tables;
	struct journal journal;
	char name[96];
};

/* For each process. One more takes the place of the oldest. */
#define PRELOAD_FAILURES_MAX 8

struct preload_failure {
	char preload[160], reason[96];
	uint64_t until_ms;
};

struct session {
	struct hash_link link; /* by its number, which is random */
	struct scope *scope;
	uint8_t key[CELL_DIGEST_BYTES]; /* makes a process's keys the cell's */
	struct watched *tables[64];
	size_t n_tables;
	struct preload_failure failures[PRELOAD_FAILURES_MAX];
};

struct cache {
	struct cell_call *root;
	struct memo_store entries, flights; /* their marks are the numbers of scopes */
	/* Nodes may share the first key. The second is for what must stay on this node. */
	uint8_t shared_key[32], own_key[32];
	bool is_shared;
	struct hash sessions;
	struct scope *scopes[SCOPES_MAX];
	size_t n_scopes;
	uint64_t eras;
	uint64_t seen[SEEN_NAMES];
	struct redis *redis; /* or NULL */
	uint64_t redis_hits;
	struct cdn cdn;
	struct journal tags; /* for other nodes */
	struct list peers;
	unsigned n_unreachable; /* peers whose tags do not arrive */
};

extern const struct cache_handlers cache_handlers;
extern const struct ops_holder_handlers cache_holder;
extern const struct cell_kit cache_kit;

/* --- scope.c --- */

uint64_t scope_id(const char *name);
/* The scope of that name, made if need be. NULL: the error is in CALL. */
struct scope *scope_get(struct cache *cache, struct cell_call *call, const char *name);
/* NAME of the scope CELL, as the store and Redis know it. */
struct memo_key scope_token(const struct cache *cache, uint64_t cell, uint64_t name);
/* Drop what depends on NAME here, in Redis and in the processes. CELL 0 stands for all. */
void scope_invalidate(struct cache *cache, uint64_t cell, uint64_t name);
/* The `on_drop` of the cell's entries: it keeps their scope's figures. */
void scope_on_drop(struct memo_store *entries, struct memo_entry *entry);
void scopes_free(struct cache *cache);

void journal_add(struct journal *journal, uint64_t cell, uint64_t name);
/* Whether one of the N NAMES may have been invalidated behind the position AFTER. */
bool journal_concerns(const struct journal *journal, uint64_t after, const uint64_t *names,
		      size_t n);
/* Send what comes behind AFTER, until the caller goes. HAS_CELLS: with each name's scope. */
int journal_send(struct journal *journal, struct cell_call *call, uint64_t after,
		 bool has_cells, struct cache_news_sink *out);

/* --- sessions.c: these serve the methods of their names --- */

int session_follow(struct cell_call *call, struct cache *cache, struct scope *scope,
		   const struct cache_hello *in, struct cache_news_sink *out);
int session_join(struct cell_call *call, struct cache *cache, struct session *session,
		 const struct cache_watcher *in, struct cache_point *out);
void session_report(struct cache *cache, struct session *session,
		    const struct cache_changes *in);
void session_tell(struct session *session, const struct cache_tally *in);
/* A preload that fails, or NULL. *RET_CELL is the name of its cell. */
const struct preload_failure *sessions_trouble(const struct cache *cache,
					       const char **ret_cell);

/* --- relay.c --- */

/* A task: follow the cell `cache` of each other node. */
void relay_run(struct cell_call *call, void *cache);
/* A node whose tags do not arrive, and why; or NULL. */
const char *relay_trouble(const struct cache *cache, const char **ret_reason);
