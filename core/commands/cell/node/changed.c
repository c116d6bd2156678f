#include "changed.h"

#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

/* Folders that tools write to while the cell's code stays the same. */
static bool is_scratch(const char *name)
{
	return strcmp(name, ".git") == 0 || strcmp(name, ".cell") == 0 ||
	       strcmp(name, "__pycache__") == 0;
}

/* By ctime, because a copy or an unpacked archive may keep an old mtime. */
static void tree_check(const char *folder, const char *name, uint64_t *last_ms)
{
	char path[2 * PATH_MAX];
	FTS *tree;

	(void)snprintf(path, sizeof path, "%s%s", folder, name);
	tree = fts_open((char *[]){ path, NULL }, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR,
			NULL);
	if (!tree)
		return;
	for (FTSENT *entry; (entry = fts_read(tree));) {
		const struct timespec *at = &entry->fts_statp->st_ctim;
		uint64_t ms;

		if (entry->fts_info == FTS_D && is_scratch(entry->fts_name))
			(void)fts_set(tree, entry, FTS_SKIP);
		if (entry->fts_info != FTS_F && entry->fts_info != FTS_SL)
			continue;
		ms = (uint64_t)at->tv_sec * 1000 + (uint64_t)at->tv_nsec / 1000000;
		*last_ms = ms > *last_ms ? ms : *last_ms;
	}
	(void)fts_close(tree);
}

uint64_t changed_last_ms(const struct cell_manifest *manifest, const char *overrides)
{
	const char *slash = strrchr(manifest->path, '/');
	char folder[PATH_MAX], own[CELL_NAME_MAX + 16];
	uint64_t last_ms = 0;

	(void)snprintf(folder, sizeof folder, "%.*s",
		       slash ? (int)(slash + 1 - manifest->path) : 0, manifest->path);
	(void)snprintf(own, sizeof own, "/%s.cell.d", manifest->name);
	tree_check("", manifest->path, &last_ms);
	tree_check(overrides, own, &last_ms);
	tree_check("", manifest->program, &last_ms);
	for (size_t i = 0; i < manifest->n_own_files; i++)
		tree_check(folder, manifest->own_files[i], &last_ms);
	return last_ms;
}
