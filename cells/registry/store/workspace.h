/*
 * A cell.package with its cell.lock: those of a project, or those of what the user has
 * installed. The steps are open, resolve, fetch and save. Each may block, prints warnings,
 * and returns 0 or an error whose text is in command->error.
 */
#pragma once

#include "../base/map.h"
#include "../index/index.h"
#include "../resolve/resolve.h"

#include <cell/internal/command.h>

struct workspace {
	/* The caller sets these, and zeroes the rest. */
	struct command *command;
	const char *project; /* its folder; NULL: the installed packages */
	bool is_offline;
	bool is_locked; /* fail if the lock would change */

	struct package package;
	bool is_edited;     /* `package` differs from its file */
	struct lock before; /* as in the file */
	struct lock lock;   /* as resolved */
	bool is_relocked;   /* the two differ */
	struct indexes indexes;
	bool is_open;
	int lock_fd;
};

/* The nearest folder with a cell.package, from the current one upwards; or NULL. */
const char *workspace_find_project(void);

/* Wait for other commands on it, and read both files. Close it also after a failure. */
int workspace_open(struct workspace *workspace);
void workspace_close(struct workspace *workspace);

/* indexes_find(). The first call fetches the indexes, unless the workspace is offline. */
int workspace_lookup(struct workspace *workspace, const char *index, const char *name,
		     const char **ret_index, struct listing *ret_listing);

/* Set `lock`. GOAL may be NULL. It needs an index only for what `before` does not settle. */
int workspace_resolve(struct workspace *workspace, const struct goal *goal);

/* CELL_PERMISSION_DENIED if LISTED, which may be NULL, has another tag than LOCKED. */
int workspace_check_tag(struct workspace *workspace, const struct pin *locked,
			const struct release *listed);

/* Refuse a `lock` that the indexes contradict, and warn of yanked and revoked releases. */
int workspace_audit(struct workspace *workspace, enum index_freshness freshness);

/*
 * Check that the user trusts the signer of each pin of PROGRAM, and give each its verified
 * source. CELL_ALREADY_EXISTS if two of them provide the same library or cell.
 */
int workspace_fetch_program(struct workspace *workspace, const struct lock *program);
/* The same for all pins of a project. */
int workspace_fetch(struct workspace *workspace);

/* Open, resolve, audit and fetch. It writes nothing into the project. */
int workspace_load(struct workspace *workspace);

/* Write those of a project's two files that have changed. */
int workspace_save(struct workspace *workspace);

/* The first word of its chains of dependencies. */
const char *workspace_label(const struct workspace *workspace);

/* Print the chains that lead to PIN on stderr, ahead of an error. */
void workspace_explain(const struct workspace *workspace, const struct pin *pin);

/* Note in OWNERS that PIN provides WHAT ("cell shop"). CELL_ALREADY_EXISTS if another does.
 */
int workspace_claim(struct workspace *workspace, struct map *owners, const char *what,
		    const struct pin *pin);
