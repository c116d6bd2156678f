/*
 * The sources of releases, in the cache or vendored in a project. Each is a folder with the
 * signed `tag` and the `tree`. Both are verified at every use. These functions block.
 */
#pragma once

#include "../resolve/lock.h"

#define VENDOR_FOLDER "cell.vendor"

/*
 * Set PIN's folder, tag and package: from the vendored sources of PROJECT, which may be NULL;
 * else from the cache; else by a fetch.
 *
 * Returns as release_fetch(); CELL_DATA_LOSS if a copy was changed; CELL_UNAVAILABLE if it
 * needs a fetch and IS_OFFLINE.
 */
int source_open(struct pin *pin, const char *project, bool is_offline,
		struct cell_error *err);

/* Put PIN's verified TAG and TREE into the cache, unless it has them. 0 or -errno. */
struct tree;
int source_put(const struct pin *pin, const char *tag, const struct tree *tree,
	       struct cell_error *err);

/* Fetch PIN again, to see that its repository still has the same release. */
int source_check_remote(const struct pin *pin, struct cell_error *err);

bool vendor_exists(const char *project);

/* Make PROJECT's vendored sources those of LOCK. Changed copies are restored. */
int vendor_sync(const char *project, const struct lock *lock, bool is_offline,
		struct cell_error *err);
