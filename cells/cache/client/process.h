/*
 * The state of one loop of a program: its entries, its computations, and the streams that
 * tell it of changes. It has entries only while those streams are open.
 */
#pragma once

#include "function.h"
#include "flight.h"
#include "needs.h"

#include "cache.cell.h"

#include <cell/extend.h>
#include <cell/memo.h>
#include <stdarg.h>
#include <table.cell.h>

/* A cell that needs longer for an answer counts as down. */
#define MEMO_ANSWER_MS 3000
/* A process looks for invalidations before a hit, unless it did so this recently. */
#define MEMO_SETTLE_MS   20
#define MEMO_SHORT_WORDS 8
/* The mark of an entry whose value is as in image.h. */
#define MEMO_IS_IMAGE 1
/* The mark of a result with sealed members. Each hit opens them, which may wait. */
#define MEMO_IS_SEALED 2
/* A further bit in the mark of a row. */
#define MEMO_HAS_LOAN 4

/* A stream that a task keeps open. A caller starts it, so an idle process does not wake. */
struct memo_feed {
	bool is_open, has_task;
	struct cell_call *task;         /* NULL: it has not begun */
	uint64_t wait_until_ms;         /* for it to open */
	uint64_t pause_ms, retry_at_ms; /* after failures */
};

struct memo_watch {
	struct memo_watch *next;
	struct memo *memo;
	struct memo_feed feed;
	uint64_t name; /* all entries of the table depend on it */
	uint64_t session;
	const struct cell_provision *record; /* NULL: the name is a tag */
	struct table_table table;
	struct cell_arena arena; /* of `table` */
	bool has_warned;         /* that it cannot tell when rows expire */
	bool is_purged;          /* replies in a CDN depend on it */
};

/* Tagging of cache.proto. `cell` is 0 while the session has no CDN. */
struct memo_tagging {
	uint64_t cell, node;
	char separator;
	char header[MEMO_TAG_HEADER_MAX + 1];
};

struct memo {
	struct memo_store entries, flights;
	uint8_t key[CELL_DIGEST_BYTES];
	uint64_t short_key[MEMO_SHORT_WORDS]; /* made of that one: see hit.c */
	uint64_t session;                     /* 0 = none */
	uint64_t losses;                      /* of the session or of a watch */
	uint64_t settled_until_ms;
	/* Not yet reported. The cell itself counts the misses of functions. */
	uint64_t hits, misses;
	uint64_t position;      /* in the session's news */
	uint64_t tallied_at_ms; /* of the last tally */
	uint64_t received_bytes;
	uint64_t tickets;
	struct memo_feed news;
	struct memo_waiters changed; /* a feed has opened, moved or ended */
	struct memo_waiters settling;
	struct memo_watch *watches;
	struct memo_needs *fetching;
	bool has_warned; /* of a large result */
	struct memo_tagging tagging;
	/* Hears of the names that a CDN must drop; NULL without cache::cdn. Never waits. */
	void (*purge)(void *purger, const uint64_t *names, size_t n);
	void *purger;
};

/* The value of an entry that is a row. */
struct memo_row {
	uint64_t version;       /* 0: the table has no such row */
	struct memo_loan *loan; /* loan.h; NULL until it is borrowed */
	uintptr_t words[];      /* its image, or its bytes */
};

extern const struct cell_slot memo_slot;

/* --- session.c --- */

/* CALL's, or NULL without memory. */
struct memo *memo_get(struct cell_call *call);
/* Whether it has a session. Opens one if need be, and may wait for that. */
bool memo_open(struct memo *memo, struct cell_call *call);
/* The cell has failed with CALL's error: do without it for a while. */
void memo_close(struct memo *memo, struct cell_call *call);
/* Hear the invalidations that have arrived. May wait. False: entries may be old. */
bool memo_settle(struct memo *memo, struct cell_call *call);
/* Wait until the session's news have reached POSITION. */
bool memo_reach(struct memo *memo, struct cell_call *call, uint64_t position);
/* Send TALLY to the cell, with the hits and misses so far. Keeps CALL's error. */
void memo_tally_send(struct memo *memo, struct cell_call *call, struct cache_tally *tally);
/* Drop the entries and computations of this process that depend on NAME. */
void memo_forget(struct memo *memo, uint64_t name);

/* Whether FEED is open. Starts RUN as its task if need be, and may wait. */
bool memo_feed_need(struct memo *memo, struct memo_feed *feed, struct cell_call *call,
		    void (*run)(struct cell_call *, void *), void *userdata);
/* These are for the task. The log calls the feed WHAT. */
void memo_feed_begin(struct memo_feed *feed, struct cell_call *task);
void memo_feed_opened(struct memo *memo, struct memo_feed *feed);
void memo_feed_end(struct memo *memo, struct memo_feed *feed, const char *what);

/* --- watch.c --- */

/*
 * If the first name in FORMAT is a table or a row, watch that table, and add the name on
 * which all its entries depend to NAMES. May wait. False if the table cannot be watched now.
 */
bool memo_watch(struct memo *memo, struct cell_call *call, const char *format,
		struct memo_names *names);
/* The same for such a NAME, which another process has inherited. True for any other name. */
bool memo_watch_named(struct memo *memo, struct cell_call *call, uint64_t name);
/* The watch of a NAME that memo_watch() has added; NULL for any other name. */
struct memo_watch *memo_watch_find(const struct memo *memo, uint64_t name);
struct table_table_ref memo_watch_ref(const struct memo_watch *watch);
void memo_watches_stop(struct memo *memo);
void memo_watches_free(struct memo *memo);
/* Whether the program has a table whose rows may differ from node to node. */
bool memo_has_local_table(struct cell_call *call);
/* Whether the engine of that table has a FEATURE of cell-facts(5). */
bool memo_engine_has(const struct cell_provision *record, const char *feature);

/* --- memoize.c --- */

struct memo_rows;

/*
 * Give NEEDS the names of an `until`, and watch their tables. *EXPIRING gets those whose rows
 * expire. May wait. False if a table cannot be watched now.
 */
bool memo_names_make(struct memo *memo, struct cell_call *call, const char *format,
		     va_list *args, struct memo_needs *needs, struct memo_rows **expiring);
/* Between the two, NEEDS hears of invalidations, and inherits from the calls with its lead.
 */
void memo_fetch_begin(struct memo *memo, struct memo_needs *needs);
void memo_fetch_end(struct memo *memo, struct memo_needs *needs);
/* CALL as a part of the computation LEAD. */
struct cell_call *memo_with_lead(struct cell_call *call, uint64_t lead);

/* The computation that CALL is part of, if any, depends on all of INNER. MEMO may be NULL. */
void memo_pass_up(struct memo *memo, const struct cell_call *call,
		  const struct memo_needs *inner);

/* --- table.c --- */

/* As cell_cache_get(). */
int memo_row_miss(struct cell_call *call, const struct cell_cache_table *cached,
		  const void *row, void *ret_row, uint64_t *ret_version);
/* As cell_table_decode(), but *RET_ROW is written only on success. */
int memo_row_decode(struct cell_call *call, const struct cell_table *table,
		    struct cell_bytes bytes, void *ret_row);

/* --- hit.c --- */

/* From now on, keys are made with the session's KEY. */
void memo_key_set(struct memo *memo, const uint8_t key[static CELL_DIGEST_BYTES]);
/* False if there is no key: the user is not known, or an input cannot be encoded. */
bool memo_key_make(const struct memo *memo, struct cell_call *call,
		   const struct cell_cache_function *function, const void *const *arguments,
		   struct memo_key *ret_key);
/* Set the last of ARGUMENTS to the result in ENTRY. */
bool memo_result_copy(struct cell_call *call, const struct cell_cache_function *function,
		      const void *const *arguments, struct memo_entry *entry);
/* VALUE as bytes in ARENA; `at` is NULL if it cannot be encoded. */
struct cell_bytes memo_encode(const struct cell_cache_parameter *parameter, const void *value,
			      struct cell_arena *arena);
/* The way back, for a number or a message. What VALUE points to lives in ARENA. */
bool memo_decode(const struct cell_cache_parameter *parameter, struct cell_bytes bytes,
		 void *value, struct cell_arena *arena);
/* The key of the entry for ROW of TABLE. False if ROW's key is too long. */
bool memo_row_key_make(const struct memo *memo, struct cell_call *call,
		       const struct cell_table *table, const void *row,
		       struct memo_key *ret_key);
/* Answer a get with ENTRY, and count the hit. Returns as cell_cache_get(). */
int memo_row_copy(struct memo *memo, struct cell_call *call, const struct cell_table *table,
		  struct memo_entry *entry, void *ret_row, uint64_t *ret_version);
