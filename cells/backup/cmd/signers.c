#include "signers.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define PREFIX "signer-"

/* NULL if this build has no audit trail. */
static const char *folder_find(struct command *command, const char *statedir)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_have_role(it, ROLE_AUDITOR))
			return command_text(command, "%s/%s%s", statedir, it->name,
					    facts_state_suffix(it, statedir));
	return NULL;
}

int signers_note(struct saving *saving)
{
	const char *folder = folder_find(saving->command, saving->node.statedir), **names;
	json_t *signers;
	size_t n = 0;
	int r;

	if (!folder)
		return 0;
	r = backup_list(saving->command, folder, PREFIX "*", &names, &n);
	if (r < 0)
		return r;
	signers = json_array();
	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(signers, json_string(names[i]));
	cursor_set(saving, "signers", signers);
	return 0;
}

int signers_restore(struct command *command, const json_t *cursor)
{
	const char *folder = folder_find(command, "state");
	const json_t *signer;
	size_t i;

	if (!folder)
		return 0;
	json_array_foreach(json_object_get(cursor, "signers"), i, signer) {
		const char *name = json_string_value(signer) ?: "";
		char *path = command_text(command, "%s/%s", folder, name);
		int r;

		if (!starts_with(name, PREFIX) || strchr(name, '/') || path_exists(path))
			continue;
		r = folder_create_above(path, 0700) ?: path_put(path, "", 0, 0600, 0);
		if (r < 0)
			return path_fail(&command->error, r, "write", path);
	}
	return 0;
}
