/*
 * The decisions of backups and restores: what a mesh's file lists, and which server gets
 * which saved node. Pure. Errors have their text in ERR.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/opts.h>
#include <jansson.h>

struct server {
	const char *name;
	struct cell_stream *stream; /* its session */
	json_t *answer;             /* to the last step */
	const json_t *saved;        /* in a restore: its row of `nodes`, or NULL */
};

/* Whether KEY of OBJECT is true. */
static inline bool json_flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

bool json_array_has(const json_t *array, const json_t *value);

/* Whether WITHOUT has "@NODE". */
bool without_has_node(const struct opts_list *without, const char *node);

/* ---- saving ---- */

/*
 * The one of the N SERVERS that saves what is replicated. It is a member of the consensus
 * cluster, and OWN if possible. NULL if none is a member.
 */
struct server *plan_main(struct server *servers, size_t n, const char *own);

/*
 * Add the backup of NODE, with its list PART, to CONTENTS, the list of a mesh's file. That
 * backup has BYTES, and is the last member in the first END bytes of the file.
 */
void plan_add_node(json_t *contents, const char *node, bool is_main, const json_t *part,
		   uint64_t bytes, uint64_t end);

/* The first thing that the backup with these CONTENTS should have, and lacks; or NULL. */
const char *plan_gap(const json_t *contents);
/* The advice that the backup has stored for that gap, or NULL. */
const char *plan_gap_advice(const json_t *contents);

/* The name of a row of "left_out" for a region's rows begins so. */
#define LEFT_OUT_REGION "region "
/* The first region whose rows the backup leaves out, or NULL. */
const char *plan_other_region(const json_t *contents);
/* Whether the backup has the rows of one region out of several. */
bool plan_is_of_one_region(const json_t *contents);
#define ADD_REGION_ADVICE                                                                    \
	"to add the rows of this file's region to a running mesh, run on a node of that region: cell restore --region FILE; see db-home(7)"

/*
 * A string with a letter for each hash of OFFER: 'n' if the object OFFERED has it, or else
 * 'y'. OFFERED gets the new ones. NULL without memory.
 */
json_t *plan_wanted(json_t *offered, const json_t *offer);

/* The first thing of the sets of movables_list() that has changed its place; or NULL. */
const char *plan_moved(json_t *before, json_t *after);

/* Whether two objects with the keys of servers have one in common. */
bool plan_share_a_server(json_t *a, json_t *b);

/* ---- restoring ---- */

/*
 * The one of HEADS (see cmd/chain.h) that comes closest to TO_MS and not past it; or NULL.
 * *RET_RIVAL is a chain of another mesh that ran at the same time, or NULL.
 */
json_t *plan_chain(const json_t *heads, uint64_t to_ms, json_t **ret_rival);

/*
 * Give each row of NODES, unless WITHOUT names it, to one of the N SERVERS: to that of its
 * name, or else to the first that is free. *RET_MAIN gets the replicated tables. If they have
 * the rows of a home, it is in that region.
 */
int plan_assign(struct server *servers, size_t n, const json_t *nodes,
		const struct opts_list *without, struct server **ret_main,
		struct cell_error *err);

enum { PLAN_DATA_IS_WHOLE = 1 };

/*
 * Whether the backup ID may be restored, by the answers of the N SERVERS to the step "look".
 * 0: from the start. PLAN_DATA_IS_WHOLE: an earlier run has restored the data. Or an error.
 */
int plan_progress(const struct server *servers, size_t n, const char *id,
		  struct cell_error *err);

/* Where a member of so many BYTES begins, if the tar file has END bytes after it. */
uint64_t plan_offset(uint64_t bytes, uint64_t end);

/* Note in CONTENTS whether CELL, which is left out, is a cache. One node's "no" decides. */
void plan_note_cache(json_t *contents, const char *cell, bool is_cache);
