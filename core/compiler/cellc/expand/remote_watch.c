#include "remote_watch.h"

#include "../util/fs.h"
#include "../util/writer.h"
#include "references.h"
#include "session.h"

#include <cell/internal/text.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

/* The states of LOCK that are schemas of other cells. cell.mk follows the project's own. */
static size_t remotes_of(const struct lock *lock, const struct project *project,
			 struct cell_arena *arena, const char ***ret_ids)
{
	size_t n = 0;

	*ret_ids = NULL;
	for (size_t i = 0; i < lock->n_states; i++) {
		const char *cell = text_after(lock->states[i].id, REMOTE_STATE);

		if (cell && strcmp(cell, project->program) != 0)
			*must_add(arena, *ret_ids, n) = lock->states[i].id;
	}
	return n;
}

/* A line for each of the N states IDS that its cell now tells otherwise than LOCK. */
static const char *changes_ask(const struct project *project, const struct lock *lock,
			       const char *const *ids, size_t n, struct cell_arena *arena)
{
	struct session *session = session_new(project);
	struct strbuf out = writer_new(arena);
	const struct macro_macros *catalogs;

	session_set_states(session, ids, n);
	catalogs = session_catalogs(session);
	for (size_t i = 0; catalogs && i < n; i++) {
		const char *now = references_digest(catalogs, ids[i], arena);

		if (*now && strcmp(now, lock_find_state(lock, ids[i])) != 0)
			strbuf_put(&out, "%s %s\n", ids[i], now);
	}
	session_free(session);
	return out.text;
}

void remote_watch(const struct project *project, struct cell_arena *arena)
{
	const char *path = must_printf(arena, "%s/cell" LOCK_SUFFIX, project->folder);
	const char *seen_path = must_printf(arena, "%s/state/remotes", project->folder);
	const char **ids, *changes;
	struct cell_error err;
	struct lock lock;
	char *text;
	size_t len, n;

	if (project->offline || !project_is_tended(project))
		return;
	if (fs_read(path, FS_SOURCE_MAX, arena, &text, &len, &err) < 0 ||
	    lock_parse(&lock, "cell", text, len, path, arena, &err) < 0)
		return;
	n = remotes_of(&lock, project, arena, &ids);
	if (n == 0)
		return;
	changes = changes_ask(project, &lock, ids, n, arena);
	/* A remote that only the tests have stays behind in the lock until they are built. */
	if (fs_read(seen_path, FS_SOURCE_MAX, arena, &text, &len, &err) == 0 &&
	    strcmp(text, changes) == 0)
		return;
	if (*changes)
		(void)utimensat(AT_FDCWD, path, NULL, 0);
	(void)fs_write(seen_path, changes, strlen(changes), &err);
}
