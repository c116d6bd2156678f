/* Settings files that the servers do not share. Only this cell sees all state folders. */
#include "backup.h"

#include "core.cell.h"

#include <cell/internal/facts.h>
#include <cell/internal/path.h>
#include <string.h>

static void file_add(struct checks *checks, const struct facts *facts, const char *statedir,
		     const char *name)
{
	const char *path = checks_text(checks, "%s/%s%s/%s", statedir, facts->name,
				       facts_state_suffix(facts, statedir), name);

	if (!path_exists(path))
		return;
	checks_add_resource(
		checks,
		(struct ops_resource){
			.check = "settings",
			.name = checks_text(checks, "the file %s", name),
			.is_here = true,
			.needed = 1,
			.remedy = checks_text(
				checks,
				"copy '%s' to the other servers, or remove it if nothing uses it",
				path),
		});
}

int local_files_check(struct checks *checks)
{
	struct cell_call *call = checks->call;
	struct core_node_status node;
	const int err = core_status(call, &node);

	for (const struct facts *it = facts_next(NULL); !err && it; it = facts_next(it)) {
		char *names = cell_arena_strdup(cell_arena(call),
						facts_get(it, "settings", "local") ?: "");

		if (!names)
			return no_memory(cell_error_slot(call), "the files of %s", it->name);
		for (const char *name; (name = strtok_r(names, " \t", &names));)
			file_add(checks, it, node.statedir, name);
	}
	return err;
}
