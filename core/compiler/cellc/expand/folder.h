/*
 * The expansions in a project's .cell. Version control has them in .cell/generated, or from
 * an older cellc as files below .cell/exp. A build that may write copies them to
 * .cell/state/exp, where compiler messages and debuggers find them.
 */
#pragma once

#include "../cmdline/project.h"
#include "../lock/pack.h"

/* Before "exp/…" in the path of such a copy. */
#define FOLDER_COPIES "state/"

/* Read .cell/generated into ARENA. A missing file is an empty pack. Returns 0 or negative. */
int folder_read(struct pack *ret, const struct project *project, struct cell_arena *arena,
		struct cell_error *err);

/* The text of PATH, relative to .cell: from PACK, else from the disk. NULL = none. */
const char *folder_get(const struct project *project, const struct pack *pack,
		       const char *path, struct cell_arena *arena);

/* Fail with the error for the conflict marker at LINE of the file NAME. */
int folder_refuse_conflict(const char *name, unsigned line, struct cell_error *err);

/* Add the uses of all locks, as they are on the disk now. Returns 0 or negative. */
int folder_uses(struct pack_uses *uses, const struct project *project,
		struct cell_arena *arena, struct cell_error *err);

/*
 * Write what PACK has for USES, and remove the copies of all else. The caller holds the lock
 * of .cell. Returns 0 or negative.
 */
int folder_write(const struct project *project, const struct pack *pack,
		 struct pack_uses *uses, struct cell_arena *arena, struct cell_error *err);

/*
 * Move .cell/exp into .cell/generated, and bring the locks to today's format. If the process
 * dies, the next call goes on. Returns 0 or negative.
 */
int folder_migrate(const struct project *project, struct cell_error *err);
