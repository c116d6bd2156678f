/* The state of the cell, and the parts that main.c starts. */
#pragma once

#include "blob_peer.cell.h"
#include "web/web.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/membership.h>
#include <cell/kit.h>

#define BLOB_CELL "blob"
/* For a call that visits all objects. */
#define WALK_TIMEOUT_MS (24 * 3600 * 1000)

struct blob {
	struct cell_call *root;
	const char *state, *node;
	struct membership *membership;

	/* The list only grows. An index outlasts a wait, but a pointer does not. */
	struct blob_program *programs;
	bool *had_table; /* of each program: this node has seen its buckets */
	size_t n_programs;
	struct cell_arena arena;

	/* release.c */
	uint64_t started_ns;
	struct start *starts;
	struct cell_error undeclared; /* a bucket that still has objects */

	struct renames *renames; /* rename.c */

	unsigned n_uploads;
	struct list fetches;
	struct condition fetched;

	struct web web;

	/* upkeep.c */
	struct cell_event has_work;
	bool is_verifying;
	bool may_lack_copies;      /* the other servers have not been told */
	struct cell_error trouble; /* of the last round */
	struct cell_error absence; /* of a server, at the last greeting */
	uint64_t absent_since_ns;
	bool has_partner; /* some server has answered it */

	struct cell_error s3_trouble; /* until a check passes */
	uint64_t n_s3_failures;

	/* The last count of copies. */
	uint64_t n_objects, n_single, n_lost;
	bool has_peers;
	bool awaits_count; /* it has started with programs and peers, and has not counted */
	struct cell_error copy_failure;

	/* Since the start. */
	uint64_t written_bytes, read_bytes, n_fetched, n_damaged, n_collected;
};

extern const struct membership_rules blob_membership_rules;
extern const struct cell_kit blob_kit;
extern const struct blob_handlers blob_rpc;
extern const struct blob_peer_handlers blob_peer_rpc;

int blob_backup_serve(struct cell_call *call, struct blob *blob);
int blob_checks_serve(struct cell_call *call, struct blob *blob);
int blob_erase_serve(struct cell_call *call, struct blob *blob);
int blob_holder_serve(struct cell_call *call, struct blob *blob);
int blob_inventory_serve(struct cell_call *call, struct blob *blob);
int blob_metrics_serve(struct cell_call *call, struct blob *blob);

/* Repair and collect from now on: each hour, and whenever `has_work` is set. */
int upkeep_start(struct blob *blob, struct cell_call *call);

/* Have each server run a round, which brings its health up to date. */
void upkeep_wake_all(struct blob *blob);

/* Forget the program NAME, unless this node has rows of it. Waits. */
int erased_forget(struct blob *blob, struct cell_call *call, const char *name);
