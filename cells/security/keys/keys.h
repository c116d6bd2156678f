/* The keys of personal data, as the rest of the cell sees them. */
#pragma once

#include <cell/call.h>

struct keys;

/* Open the key file, and serve it. *RET_KEYS is for keys_close(), also after an error. */
int keys_open(struct cell_call *root, struct keys **ret_keys);
/* Call it after the root call has ended. */
void keys_close(struct keys *keys);

/*
 * Destroy all keys of SUBJECT. After that, a majority of the servers has erased them, and no
 * program on any node can use them. It waits for about a second, and may be repeated.
 * CELL_UNAVAILABLE: no majority answers; the keys may still be destroyed later.
 */
int keys_destroy(struct cell_call *call, struct keys *keys, const char *subject);

/* Give a forgotten SUBJECT a new key. Its next forget then has a tombstone of that time. */
int keys_renew(struct cell_call *call, struct keys *keys, const char *subject);

enum subject_state {
	SUBJECT_UNKNOWN, /* it never had a key */
	SUBJECT_LIVE,
	SUBJECT_FORGOTTEN
};

/* Ask a majority about SUBJECT. Waits. */
int keys_state(struct cell_call *call, struct keys *keys, const char *subject,
	       enum subject_state *ret_state);

/* Ask a majority when a former person with SUBJECT's id was forgotten. 0 unless a new one has
 * it. */
int keys_reused_since(struct cell_call *call, struct keys *keys, const char *subject,
		      int64_t *ret_us);

/* Get all that a majority has. Waits. */
int keys_catch_up(struct cell_call *call, struct keys *keys);

/* Whether this node's file knows SUBJECT. Never waits. */
int keys_has(struct cell_call *call, struct keys *keys, const char *subject, bool *ret);

/* Whether this node is a restored copy whose original may still run. Never waits. */
int keys_is_copy(struct cell_call *call, struct keys *keys, bool *ret);

/* The "STORE/KIND" number I among this node's keys; NULL after the last. */
const char *keys_kind(const struct keys *keys, size_t i);

struct forgotten {
	const char *subject; /* in the call; NULL after the last */
	uint64_t time_ms;    /* since 1970 */
};

/* The next tombstone in this node's file. *POSITION is 0 at first. Never waits. */
int keys_next_forgotten(struct cell_call *call, struct keys *keys, uint32_t *position,
			struct forgotten *ret);

enum keys_news {
	KEYS_TOMBSTONE, /* this node has got one, in whatever way */
	KEYS_PEER       /* another node with keys has joined, or is back */
};

/* FN must not wait. */
void keys_on_news(struct keys *keys, void (*fn)(void *, enum keys_news), void *userdata);

/* Pass on each event of cell_on_instance(). Never waits. */
struct core_instance_info;
void keys_note_instance(struct keys *keys, const struct core_instance_info *info,
			const char *cell);

/* A text for `cell health`, in CALL; NULL if all is well. Never waits. */
const char *keys_trouble(struct cell_call *call, struct keys *keys);
