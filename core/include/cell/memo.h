/*
 * For run-time libraries that keep the results of functions. See cell_extend(3). Nothing here
 * waits, unless it says so.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CELL_DIGEST_BYTES 16

struct table_commit_request;

/* SipHash-2-4 with 128 bits. */
void cell_digest(const uint8_t key[CELL_DIGEST_BYTES], const void *bytes, size_t len,
		 uint8_t ret_digest[CELL_DIGEST_BYTES]);

/* The build ids of the program and its libraries, as one. A digest stands for a missing one. */
void cell_program_id(uint8_t ret_id[CELL_DIGEST_BYTES]);

/* As cell_now_ns(), but cheaper, and up to one tick of the kernel ahead. */
uint64_t cell_coarse_ns(void);

/*
 * Whether CALL reads what any other call reads: it is in no transaction, goes to no chosen
 * cell, and has no page and no cell_stale_ms().
 */
bool cell_call_is_plain(const struct cell_call *call);

/* Whether CALL is a branch. A join keeps its arena, but ends its slots. */
bool cell_call_is_branch(const struct cell_call *call);

/*
 * The user for whom CALL acts, also if its handler has no guard and only passes the user on.
 * Then it may wait, to verify the ticket. Both results are NULL without a user. The grants
 * end with a NULL, or are NULL. Returns 0, or why the user is not known. Keeps CALL's error.
 */
int cell_call_user(struct cell_call *call, const char **ret_user,
		   const char *const **ret_grants);

/* As cell_spawn_task(), but the task has the user that cell_call_user() has found. */
int cell_spawn_for_user(struct cell_call *call, void (*fn)(struct cell_call *, void *),
			void *userdata);

/*
 * Take the replies and items that have arrived. Returns whether other handlers or tasks can
 * go on now. They do so when CALL waits.
 */
bool cell_poll(struct cell_call *call);

/*
 * The database CELL has, or may have, carried out REQUEST. AT is the commit's point for a
 * watch, or 0. REQUEST is NULL if a query has changed rows. It may wait, and must keep CALL's
 * error.
 */
typedef void cell_commit_fn(struct cell_call *call, const char *cell,
			    const struct table_commit_request *request, uint64_t at);
/* FN hears of each later write of CALL's loop. There is one such function. 0 or -ENOMEM. */
int cell_on_commit(struct cell_call *call, cell_commit_fn *fn);

#ifdef __cplusplus
}
#endif
