/* What the files of `cell consensus` share. See cell-consensus(1). */
#pragma once

#include <cell/cell.h>
#include <cell/internal/blob.h>
#include <cell/internal/show.h>

#include "kv.cell.h"

/* The limits that proto/kv.proto states. */
#define KEY_MAX   400
#define VALUE_MAX ((size_t)1 << 20)
#define STEPS_MAX 128

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  (1000 * NS_PER_MS)
/* Between two tries: a small part of an election. */
#define RETRY_PAUSE_MS 50

struct options {
	uint64_t timeout_ns;
	uint64_t retry_ns;
	uint64_t ttl_ns;
	uint64_t wait_ns;
	const char *file;
	const char *request;
	const char *replaces;
	const char *regions;
	uint64_t copies;
	uint64_t lease;
	uint64_t if_revision;
	uint64_t after;
	uint64_t limit;
	bool if_absent;
	bool stale;
	bool prefix;
	bool keys_only;
	bool once;
	bool force;
	bool replace;
	bool all;
	bool yes;
};

/* A command returns 0, or an error for command_end(). */
typedef int cmd_fn(struct command *command, const struct options *options);

cmd_fn cmd_put, cmd_get, cmd_delete, cmd_cas, cmd_compact;
cmd_fn cmd_list, cmd_txn, cmd_watch, cmd_lock;
cmd_fn cmd_grant, cmd_keep, cmd_revoke, cmd_leases;
cmd_fn cmd_status, cmd_members, cmd_add, cmd_remove, cmd_transfer;
cmd_fn cmd_reset, cmd_recover;
cmd_fn cmd_backup, cmd_restore, cmd_logs, cmd_place, cmd_drop;

opts_offer_fn offer_keys, offer_nodes;

/* The comparison that holds while a lock is held, from the TEXT of its $CELL_LOCK_FENCE. */
int fence_parse(struct command *command, const char *text,
		struct kv_comparison *ret_comparison);

/* As cmd_status(), but trouble is no error. */
cmd_fn status_show;

/* ---- cmd_repair.c ---- */

/* Make a new cluster of this member's files, or of those in the folder FROM. */
int cluster_recover(struct command *command, const struct options *options, const char *from);
/* Set this member's files aside, so that it joins as a new one. */
cmd_fn cluster_rejoin;
/* Wait until the cluster answers a read. */
cmd_fn cluster_await;

/* ---- cmd_recover.c ---- */

/* The main() of `cell recover`. */
int recover_main(int argc, char **argv);

/* ---- cmd_copy.c ---- */

/* Copy a member's files from the folder FROM into ORDER_INCOMING of the folder STATE. */
int files_bring(struct command *command, const char *from, int state);
/* FD gets the owner of FOLDER. 0 or -errno. */
int file_give(int fd, int folder);

/* ---- cmd_try.c: calls, their retries, and what a failure means ---- */

/*
 * The tries of one request:
 *
 *	struct tries tries = tries_of_read(command, options);
 *
 *	while (tries_next(&tries))
 *		tries.err = kv_key_value_range(tries.call, &request, &reply);
 *	return tries_end(&tries);
 */
struct tries {
	struct command *command;
	struct cell_call *call; /* for this try */
	int err;                /* of the last try */
	uint64_t timeout_ms;    /* of one try */
	uint64_t retry_ns;
	uint64_t failed_ns; /* when the first try failed */
	bool is_change;
	bool may_repeat;  /* a second try does no harm if the first one was done */
	bool is_in_doubt; /* a try may have been done */
};

struct tries tries_of_read(struct command *command, const struct options *options);
struct tries tries_of_change(struct command *command, const struct options *options);
/* Whether to make a try now. Pauses between two. */
bool tries_next(struct tries *tries);
/*
 * 0, or the command's error. CELL_UNAVAILABLE: not done, and a retry may help.
 * CELL_DEADLINE_EXCEEDED: the outcome is unknown.
 */
int tries_end(struct tries *tries);

/* Whether ERR may pass by itself: a cell restarts, or members elect a leader. */
bool error_is_transient(int err);

/* Commit TRANSACTION once, under the id of --request or a new one. As tries_end(). */
int commit(struct command *command, const struct options *options,
	   struct kv_transaction transaction, struct kv_outcome *ret_outcome);

/* ---- cmd_value.c: arguments, keys and values ---- */

/* TEXT as a decimal number. WHAT names it in the error. */
int number_parse(struct command *command, const char *text, const char *what,
		 uint64_t *ret_number);

/* ACTION on KEY, which it points to. */
struct kv_operation operation_on(enum kv_action action, const char *key);

/* Print "KEY<tab>VALUE", or the key alone, as one line. */
void pair_print(struct command *command, const struct kv_pair *pair, bool with_value);
json_t *pair_json(const struct kv_pair *pair, bool with_value);

/* A string, as many readers of JSON round 64-bit numbers; null for 0. */
json_t *id_json(uint64_t id);
