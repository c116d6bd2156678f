/* `cell nucleus share`: check the node's own value, store it, and see where it counts. */
#include "../nucleus.h"
#include "diff.h"

#include "core.cell.h"

#include <string.h>

/* A cell may have to drain and start. */
#define APPLY_MS 45000
/* A cell that has just started may not have reached its server yet. */
#define HEALTH_TRIES    10
#define HEALTH_PAUSE_MS 300

static int own_refresh(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	if (setting_is_kind(cell, "hosts"))
		return copy_note_hosts(nucleus, call, cell);
	if (setting_is_kind(cell, "files"))
		return files_note(nucleus, call, cell);
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s shares its setting by itself",
			   cell);
}

static int own_check(struct cell_call *call, const struct config_order *in,
		     const struct config_setting *setting)
{
	const bool is_removal = setting->serial && !*setting->value;

	if (setting->is_refused)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node refuses the shared setting; first run: "
				   "cell nucleus follow %s",
				   in->cell);
	if (*setting->trouble)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", setting->trouble);
	if (in->action == CONFIG_ACTION_SHARE && !*setting->own && !setting->is_edited &&
	    !is_removal)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node has no setting of its own for %s", in->cell);
	return 0;
}

static int changes_tell(struct cell_call *call, const struct config_setting *it,
			struct config_outcome *out)
{
	struct strbuf text = strbuf_new(cell_arena(call));
	struct config_files old, next;

	if (setting_is_kind(it->cell, "files")) {
		const int err = files_decode(call, it->hidden, it->n_hidden, &old)
					?: files_decode(call, it->own_hidden,
							it->n_own_hidden, &next);

		if (err)
			return err;
		diff_files(&text, &old, &next);
	} else {
		diff_hosts(&text, it->value, it->own);
	}
	out->changes = strbuf_text(&text);
	return out->changes ? 0 : no_memory(cell_error_slot(call), "the changes");
}

/* An edit of an older file would undo later changes, such as a revoked role. */
static int base_check(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting;
	const int err = sync_run(nucleus, call, &(struct sync_result){ 0 })
				?: copy_get(call, cell, &setting);

	if (err || !setting_is_stale(&setting))
		return err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"this node's file may lack a change of the mesh; run `cell nucleus follow %s`, and edit it again",
		cell);
}

/* Files with a mistake would stop the cell on all servers. */
static int files_try(struct cell_call *call, const struct config_order *in)
{
	struct ops_health_report health;
	int err = config_stop_cell(call, in->cell);

	for (int i = 0; !err && i < HEALTH_TRIES; i++) {
		err = config_wake_cell(call, in->cell, &health);
		if (err || health.healthy || in->forces)
			return err;
		err = cell_sleep_ms(call, HEALTH_PAUSE_MS);
	}
	if (err)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "nothing is shared without --force, since %s is not healthy: %s",
			   in->cell, health.reason);
}

/* Why the value of SERIAL does not count on NODE, or NULL. */
static const char *miss_find(struct cell_call *call, const char *node, const char *cell,
			     uint64_t serial, bool *ret_is_silent)
{
	const struct config_order order = { .cell = cell };
	struct cell_arena *arena = cell_arena(call);
	struct config_setting theirs;
	struct config_copy copy;
	int err = config_list(sync_call(call, node, CONFIG_ASK_MS), &copy);

	*ret_is_silent = err && err != CELL_UNIMPLEMENTED;
	if (err == CELL_UNIMPLEMENTED)
		return "has an earlier release; upgrade it";
	if (err)
		return "does not answer; it gets the change when it is back";
	err = config_apply(sync_call(call, node, APPLY_MS), &order, &theirs);
	if (err)
		return cell_arena_printf(arena, "has failed: %s", cell_error(call)->text)
			       ?: "has failed";
	if (theirs.is_refused)
		return "refuses the shared setting; change its own, or use `follow` there";
	if (*theirs.trouble)
		return cell_arena_printf(arena, "keeps its files: %s", theirs.trouble)
			       ?: "keeps its files";
	if (theirs.serial < serial)
		return "does not have the change yet; try again";
	if (setting_is_local(&theirs))
		return "has a setting of its own; --force replaces it";
	return NULL;
}

static int misses_tell(struct nucleus *nucleus, struct cell_call *call, const char *cell,
		       const struct core_servers *servers, struct config_outcome *out)
{
	struct config_setting setting;
	int err = copy_get(call, cell, &setting);

	for (size_t i = 0; !err && i < servers->n_nodes; i++) {
		struct config_miss miss = { .node = servers->nodes[i] };

		if (strcmp(miss.node, nucleus->node) == 0)
			continue;
		miss.reason =
			miss_find(call, miss.node, cell, setting.serial, &miss.is_silent);
		if (miss.reason)
			err = cell_append(call, out->n_misses, out->misses, miss);
	}
	return err;
}

static int own_publish(struct nucleus *nucleus, struct cell_call *call,
		       const struct config_order *in, const struct config_setting *setting,
		       struct config_outcome *out)
{
	struct config_setting next = setting_from_own(setting);
	struct core_servers servers;
	const int err = servers_get(call, &servers);

	if (err)
		return err;
	next.shared_by = nucleus->node;
	if (in->forces) {
		next.overruled = servers.nodes;
		next.n_overruled = servers.n_nodes;
	}
	return sync_commit(nucleus, call, next, false)
		       ?: misses_tell(nucleus, call, in->cell, &servers, out);
}

int share_run(struct nucleus *nucleus, struct cell_call *call, const struct config_order *in,
	      struct config_outcome *out)
{
	const bool is_files = setting_is_kind(in->cell, "files");
	struct config_setting setting;
	int err = own_refresh(nucleus, call, in->cell) ?: copy_get(call, in->cell, &setting);

	if (err || (in->action == CONFIG_ACTION_REPLACE && !setting.serial))
		return err;
	err = own_check(call, in, &setting) ?: changes_tell(call, &setting, out);
	if (!err && is_files)
		err = base_check(nucleus, call, in->cell);
	if (err || in->is_dry_run)
		return err;
	if (is_files && files_try(call, in) < 0)
		return cell_error(call)->code;
	return own_publish(nucleus, call, in, &setting, out);
}
