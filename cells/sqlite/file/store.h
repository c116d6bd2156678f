/*
 * A store and its one file. These functions run on the loop, may wait, and return 0 or an
 * error with its text in the call. A struct store lives as long as the cell.
 */
#pragma once

#include "catalog.h"

#include <cell/internal/batcher.h>
#include <cell/internal/workers.h>
#include <limits.h>
#include <sys/types.h>

/* Whether external tables have claimed the file, and for which programs. */
enum store_claim { STORE_UNCLAIMED, STORE_PRIVATE, STORE_SHARED };

struct store {
	struct list link;
	struct stores *stores;
	char name[SCHEMA_NAME_MAX + 1];
	char heir[SCHEMA_NAME_MAX + 1]; /* the store that shares the file for a move; or "" */
	char path[PATH_MAX];            /* "" = it has no file */
	ino_t inode;                    /* of the file, since it was loaded; else 0 */
	uint64_t loaded_us;             /* of CLOCK_MONOTONIC */
	struct catalog catalog;
	uint64_t n_migrations; /* rises when the catalog changes */

	struct list idle; /* connections for reading */
	unsigned n_idle, n_busy;
	struct condition given_back;

	/* Its holder may use `writer`, and replace the file or the catalog. */
	struct task_lock lock;
	struct db *writer;
	struct batcher jobs; /* writer.c's */
	int64_t last_commit;

	/* While a session provisions it: that one sees its own changes. */
	const struct driver_session *provisioner;
	struct catalog staged;
	bool is_new; /* the marker does not name the file yet */
	bool is_created;
	enum store_claim staged_claim; /* its declarations are external: it writes nothing */

	/* The file is claimed, or lacks Cell's tables. It keeps its journal mode. */
	bool is_foreign;
	enum store_claim claim;
	struct db *replies; /* these two are replies.c's */
	int64_t unconfirmed;

	struct cell_error fault; /* of the file or its disk, until a write succeeds */
	uint64_t locked_from_ms, locked_until_ms;
};

struct stores {
	struct cell_call *root;
	const char *folder;
	const char *public_folder; /* its path for other programs */
	struct list all;
	struct store empty;              /* in memory, for queries that read no table */
	struct workers readers, writers; /* apart, so that slow queries hold up no commit */
};

#define stores_each(store, stores)                                                           \
	for (struct store *store = list_first(&(stores)->all, struct store, link); store;    \
	     store = list_after(&(stores)->all, &store->link, struct store, link))

int stores_init(struct stores *stores, struct cell_call *root, const char *state_folder);
void stores_deinit(struct stores *stores);
/* Notice the files that `cell sqlite adopt` has added. */
int stores_scan(struct stores *stores, struct cell_call *call);
/* A problem for `cell health`, or NULL. */
const char *stores_trouble(struct stores *stores, struct cell_call *call);

/* Whether its file is that of the store NAME: see layout_suffix(). */
bool store_keeps(const struct store *store, const char *name);
/* The path of FILE in its folder. */
void store_path(char ret[static PATH_MAX], const struct store *store, const char *file);
/* NULL if it is not known. */
struct store *store_find(struct stores *stores, const char *name);
/* Find or add it. It need not have a file. */
int store_add(struct stores *stores, struct cell_call *call, const char *name,
	      struct store **ret);

/* From now on the store HEIR, which has no file, finds this one. That is durable. */
int store_set_heir(struct store *store, struct cell_call *call, const char *heir);

/* ---- with the lock ---- */

/* Open its file and read the catalog, unless that is done. -EBUSY if the file is locked. */
int store_load(struct store *store, struct cell_call *call);
/* Load it anew, once its file has got Cell's tables. If that fails, the next use does it. */
void store_reload(struct store *store, struct cell_call *call);
/* Give a store without a file the one called FILE, which may exist. */
int store_create(struct store *store, struct cell_call *call, const char *file);
/* Make that durable; this one runs on a worker. Or take it back. */
int store_confirm(struct store *store, struct db *db);
void store_abandon(struct store *store);
/* Give its file another name. No other program may have it open. */
int store_rename(struct store *store, struct cell_call *call, const char *file);
/* After a commit: the store that has the tables keeps the file. A later call may do that. */
void store_settle(struct store *store, struct cell_call *call);
/* Delete its folder. */
int store_drop(struct store *store, struct cell_call *call);

/* CELL_DATA_LOSS if the file is missing, or is not the one that was loaded. Any thread. */
int store_check_file(const struct store *store, struct cell_error *err);
/* Another program has locked the file: wait a moment. Fails at the deadline. */
int store_pause(struct store *store, struct cell_call *call);
