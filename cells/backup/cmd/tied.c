/*
 * A backup has the tie of a deployed cell, so the restored node takes itself for the one with
 * the cell's data. Only the restore can tell that the data is not there.
 */
#include "backup.h"

#include <cell/cell.h>
#include <cell/internal/deployment.h>
#include <cell/internal/path.h>
#include <cell/internal/state_file.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>

#define FOLDER "state/nucleus/" DEPLOYMENT_FOLDER

static bool uses_cell(struct command *command, const struct deploy_past *past,
		      const char *cell)
{
	const char *right = command_text(command, "uses %s ", cell);

	for (size_t i = 0; i < past->n_rights; i++)
		if (starts_with(past->rights[i], right))
			return true;
	return false;
}

/* The cell that has the local data of those who use the cell with FACTS, or NULL. */
static const struct facts *keeper_of(const struct facts *facts)
{
	if (facts_have_role(facts, ROLE_DELIVERER))
		return facts;
	if (facts_have_role(facts, ROLE_TABLE_USER))
		return table_engine_default();
	if (facts_have_role(facts, ROLE_TABLE_KEEPER) &&
	    !table_engine_has(facts, ENGINE_SAME_ROWS))
		return facts;
	return NULL;
}

/* Whether a version of DEPLOYMENT may have stored data in KEEPER, or (NULL) in any. */
static bool uses_keeper(struct command *command, const struct deploy_deployment *deployment,
			const struct facts *keeper)
{
	for (const struct facts *used = NULL; (used = facts_next(used));) {
		if (!keeper_of(used) || (keeper && keeper_of(used) != keeper))
			continue;
		for (size_t i = 0; i < deployment->n_history; i++)
			if (uses_cell(command, &deployment->history[i], used->name))
				return true;
	}
	return false;
}

bool tied_is_left_out(struct command *command, const json_t *contents,
		      const struct deploy_deployment *deployment)
{
	for (const struct facts *facts = NULL; (facts = facts_next(facts));) {
		const char *plain = command_text(command, "state/%s", facts->name);
		const char *apart = command_text(command, "%s" SHIPPED_STATE_SUFFIX, plain);

		if ((restore_lacks(contents, plain) || restore_lacks(contents, apart)) &&
		    uses_keeper(command, deployment, facts))
			return true;
	}
	return restore_lacks(contents, command_text(command, "state/%s", deployment->cell));
}

/* Declared tables and topics exist from the first start. A first file may come at any time.
 */
static bool has_nothing(struct command *command, const struct deploy_deployment *deployment)
{
	const char *folder = command_text(command, "state/%s", deployment->cell), **names;
	size_t n = 0;

	if (deployment->placement->has_tables || uses_keeper(command, deployment, NULL))
		return false;
	return backup_list(command, folder, "*", &names, &n) == 0 && n == 0;
}

void tied_warn(struct command *command, const char *cell)
{
	backup_warn(
		command,
		"%s will not start, since no local data of it comes back, or only a part. "
		"Restore a backup that has all. Or go on without: run `cell forget %s`, "
		"and deploy again as before",
		cell, cell);
}

static int refusal_write(struct command *command, const char *path, struct deploy_kept kept,
			 struct deploy_deployment deployment)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	struct cell_bytes inner, file;
	int r;

	deployment.has_local_data = true;
	inner = message_encode(arena, &deploy_deployment_type, &deployment);
	kept.deployment = inner.at;
	kept.n_deployment = inner.len;
	kept.lacks_data = true;
	file = state_file_encode(arena, DEPLOYMENT_FILE_HEAD,
				 message_encode(arena, &deploy_kept_type, &kept));
	if (!inner.at || !file.at)
		return path_fail(&command->error, -ENOMEM, "write", path);
	r = path_put(path, file.at, file.len, 0600, 0);
	return r < 0 ? path_fail(&command->error, r, "write", path) : 0;
}

static int file_check(struct command *command, const json_t *contents, const char *path)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	struct deploy_deployment deployment;
	struct deploy_kept kept;
	struct cell_error unread;
	struct cell_bytes body;
	const char *node;
	char *file;
	size_t len;
	int r = path_read(path, DEPLOYMENT_FILE_MAX, arena, &file, &len, &command->error);

	if (r < 0)
		return r;
	/* The nucleus skips a damaged file, and so does not know the tie. */
	if (state_file_body(DEPLOYMENT_FILE_HEAD, file, len, &body, &unread) ||
	    message_decode(arena, &deploy_kept_type, body, &kept, &unread) ||
	    deployment_decode(arena,
			      (struct cell_bytes){ kept.n_deployment, kept.deployment },
			      &deployment, &unread))
		return 0;
	node = kept.node[0] ? kept.node : show_text(contents, "node");
	/* The node has stored the tie, so the mesh has counted it as confirmed. */
	deployment.is_tie_new = false;
	if (strcmp(deployment.placement->node, node) != 0 ||
	    !deployment_may_have_data(&deployment))
		return 0;
	if (!tied_is_left_out(command, contents, &deployment) &&
	    !has_nothing(command, &deployment))
		return 0;
	tied_warn(command, deployment.cell);
	return refusal_write(command, path, kept, deployment);
}

int tied_hold(struct command *command, const json_t *contents)
{
	const char **names;
	size_t n = 0;
	int r = backup_list(command, FOLDER, "*", &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		if (cell_name_is_valid(names[i]))
			r = file_check(command, contents,
				       command_text(command, FOLDER "/%s", names[i]));
	return r;
}
