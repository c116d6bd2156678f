/*
 * `[deploy] before`. The deploy's own command runs it, ahead of its first order. So nothing
 * that only carries out an order can run it again: a new autoscaler, a restart, a restore.
 */
#include "cmd_exec.h"

#include "cmd_check.h"

#include "core.cell.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

/* The command would change a state folder that no instance has. */
static int files_check(struct command *command, const struct version *version,
		       const struct autoscaler_status *status)
{
	struct core_node_status own;
	const char *other = NULL;
	int err;

	if (!version->has_state || version->policy.has_cache)
		return 0;
	err = core_status(command_call(command), &own);
	if (err)
		return err;
	for (size_t i = 0; i < status->n_seats; i++) {
		const struct autoscaler_seat *seat = &status->seats[i];

		if (seat->count && strcmp(seat->node, own.node) == 0)
			return 0;
		if (seat->count && seat->has_files)
			other = seat->node;
	}
	if (!other)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"`before` of %s would not see its files on %s; deploy on %s, or add "
		"--accept no-before, and run the command there with `cell exec`",
		version->bundle.cell, other, other);
}

int before_find(struct command *command, const struct before *before,
		const char *const **ret_words)
{
	const struct version *version = before->version;
	struct autoscaler_status status;
	bool has_status;
	int err;

	*ret_words = NULL;
	if (!version->before || !before->order->release || before->o->is_undo ||
	    options_accept(before->o, "no-before"))
		return 0;
	err = status_get(command, version->bundle.cell, &status);
	if (err && err != CELL_NOT_FOUND)
		return err;
	/* A restart or a new signature also makes a release, of the version that runs. */
	if (!err && !status.deployment->ended &&
	    strcmp(revision_wanted(status.deployment)->bundle, version->bundle.hash) == 0)
		return 0;
	*ret_words = version->before;
	has_status = !err;
	err = state_place_check(command, version, before->order->placement);
	return err || !has_status ? err : files_check(command, version, &status);
}

const char *before_text(struct command *command, const char *const *words)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	struct strbuf text = strbuf_new(arena);

	for (; *words; words++)
		strbuf_put(&text, "%s%s", text.len ? " " : "",
			   shell_word(arena, *words) ?: "?");
	return strbuf_text(&text) ?: "";
}

int before_run(struct command *command, const struct before *before)
{
	const struct registry_bundle *bundle = &before->version->bundle;
	const char *const *words;
	struct core_node_status own;
	int code = 0, err = before_find(command, before, &words);

	if (err || !words)
		return err;
	err = core_status(command_call(command), &own);
	if (err)
		return err;
	state_place_warn(command, before->version, own.node);
	command_note(command, "%s runs `before` on %s: %s", bundle->cell, own.node,
		     before_text(command, words));
	err = sandbox_command_run(command,
				  command_text(command, "%s/%s", own.statedir,
					       bundle->manifest),
				  words, false, &code);
	if (err)
		return cell_wrap(&command->error, err, "`before` of %s", bundle->cell);
	command_audit_add(command_text(command, "before.%s", bundle->cell),
			  command_text(command, "%d", code));
	if (code == 0)
		return 0;
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "`before` of %s exited with status %d, so nothing was deployed; "
			    "mend that and deploy again, or skip it with --accept no-before",
			    bundle->cell, code);
}
