#include "grant_list.h"

#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>

#define LIST_MAX_BYTES (16 * 1024 * 1024)

static void channels_put(struct strbuf *out, const char *cell,
			 const struct cell_channels *set)
{
	char name[CELL_CHANNEL_NAME_MAX];

	for (unsigned channel = 0; channel <= UINT8_MAX; channel++)
		if (cell_channels_has(set, (uint8_t)channel))
			strbuf_put(out, "uses %s %s\n", cell,
				   cell_channel_name((uint8_t)channel, name));
}

/* All that conflict.c asks of MANIFEST. Each line has a newline before and behind it. */
static const char *list_text(const struct cell_manifest *manifest, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "\nname %s\n", manifest->name);
	for (size_t i = 0; i < manifest->n_uses; i++)
		channels_put(&out, manifest->uses[i].cell, &manifest->uses[i].channels);
	channels_put(&out, "*", &manifest->uses_any);
	for (size_t i = 0; i < manifest->n_secrets; i++)
		strbuf_put(&out, "secret %s\n", manifest->secrets[i]);
	return out.text;
}

static bool has_all_lines(const char *text, char *lines, struct cell_arena *arena)
{
	for (const char *line; (line = strsep(&lines, "\n"));)
		if (*line && !strstr(text, must_printf(arena, "\n%s\n", line)))
			return false;
	return true;
}

static int list_write(const char *path, const char *text, struct cell_arena *arena)
{
	struct cell_error err;
	char *old;
	size_t len;

	if (fs_read(path, LIST_MAX_BYTES, arena, &old, &len, &err) == 0 &&
	    has_all_lines(text, old, arena))
		return fs_write_same_mtime(path, text, strlen(text), &err);
	return fs_write(path, text, strlen(text), &err);
}

const char *grant_list_update(const struct project *project, bool may_create,
			      struct cell_arena *arena)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	cell_cleanup(fd_close) int lock = -1;
	const char *path = must_printf(arena, "%s/state/grants", project->folder);
	struct cell_error err;

	if (!project->manifest || project->is_read_only)
		return NULL;
	if (!may_create && !path_exists(path))
		return NULL;
	/* --fix edits the manifest under this lock. */
	lock = fs_lock(project->folder, &err);
	/* A mistake in the manifest is reported by whoever needs it. */
	if (lock < 0 || cell_manifest_read(&manifest, project->manifest, &err) < 0)
		return NULL;
	if (list_write(path, list_text(manifest, arena), arena) < 0)
		return NULL;
	return path;
}
