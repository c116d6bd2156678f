/* The methods of proto/config.proto. */
#include "../nucleus.h"

#include "core.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>

/* ---- for the cells ---- */

static bool is_local_cell(const struct nucleus *nucleus, struct cell_call *call)
{
	return facts_of_caller(call) &&
	       strcmp(cell_call_peer(call)->node, nucleus->node) == 0;
}

static int file_get(struct nucleus *nucleus, struct cell_call *call,
		    const struct config_setting *in, struct config_setting *setting)
{
	/* On a new server, the cell should not start with its defaults. */
	if (!setting->serial && !*in->own) {
		int err;

		(void)sync_run(nucleus, cell_within_ms(call, CONFIG_WAKE_MS),
			       &(bool){ false });
		err = copy_get(call, in->cell, setting);
		if (err)
			return err;
	}
	setting_note_own(setting, in->own);
	setting->used = setting_in_force(setting);
	return copy_put(nucleus, call, setting);
}

static int get(struct cell_call *call, void *self, const struct config_setting *in,
	       struct config_setting *out)
{
	const bool is_hosts = setting_is_kind(in->cell, "hosts");
	int err = 0;

	if (!is_local_cell(self, call) || (!is_hosts && !facts_caller_is(call, in->cell)))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only a shipped cell of this node may get its setting");
	if (is_hosts)
		err = copy_note_hosts(self, call, in->cell);
	if (!err)
		err = copy_get(call, in->cell, out);
	if (err)
		return err;
	if (!setting_is_kind(in->cell, "file")) {
		out->used = setting_in_force(out);
		return 0;
	}
	return file_get(self, call, in, out);
}

static int put(struct cell_call *call, void *self, const struct config_setting *in)
{
	if (!is_local_cell(self, call) || !facts_caller_is(call, in->cell) ||
	    !setting_is_kind(in->cell, "task"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may change that setting");
	return sync_write(self, call, *in, true);
}

/* ---- for the other servers ---- */

static int server_check(struct cell_call *call)
{
	struct core_servers servers;
	const int err = core_get_servers(call, &servers);

	if (err)
		return err;
	if (facts_caller_is(call, "nucleus") &&
	    strings_have(servers.nodes, servers.n_nodes, cell_call_peer(call)->node))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner and the servers may see the settings");
}

static int owner_list(struct nucleus *nucleus, struct cell_call *call,
		      struct config_copy *out)
{
	struct config_copy copy;
	int err;

	copy_note_all_hosts(nucleus, call);
	err = copy_read(call, &copy);
	for (size_t i = 0; !err && i < copy.n_settings; i++) {
		struct config_setting setting = copy.settings[i];

		setting.n_hidden = 0;
		setting.used = setting_in_force(&setting);
		if (setting.serial || setting_is_local(&setting))
			err = cell_append(call, out->n_settings, out->settings, setting);
	}
	return err;
}

static int list(struct cell_call *call, void *self, struct config_copy *out)
{
	struct nucleus *nucleus = self;
	int err;

	if (cell_call_peer(call)->is_owner)
		return owner_list(nucleus, call, out);
	err = server_check(call);
	if (err)
		return err;
	copy_note_all_hosts(nucleus, call);
	err = copy_read(call, out);
	out->is_writing = nucleus->config.is_writing;
	return err;
}

static int sync_now(struct cell_call *call, void *self)
{
	return server_check(call) ?: sync_run(self, call, &(bool){ false });
}

/* ---- for the owner ---- */

/* Learn what the node's files say now. */
static int own_refresh(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	if (setting_is_kind(cell, "hosts"))
		return copy_note_hosts(nucleus, call, cell);
	if (!setting_is_kind(cell, "file"))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s shares its setting by itself", cell);
	/* The first call waits for an instance that is starting. */
	(void)config_wake_cell(call, cell);
	return config_stop_cell(call, cell) ?: config_wake_cell(call, cell);
}

/* An edit of an older file would undo later changes, such as a revoked role. */
static int base_check(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting;
	const int err =
		sync_run(nucleus, call, &(bool){ false }) ?: copy_get(call, cell, &setting);

	if (err || !setting_is_stale(&setting))
		return err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"this node's file may lack a change of the mesh; run `cell nucleus follow %s`, and edit it again",
		cell);
}

static int share(struct nucleus *nucleus, struct cell_call *call,
		 const struct config_order *in)
{
	const bool only_replaces = in->action == CONFIG_ACTION_REPLACE;
	struct config_setting setting;
	const int err =
		own_refresh(nucleus, call, in->cell) ?: copy_get(call, in->cell, &setting);

	if (err || (only_replaces && !setting.serial))
		return err;
	if (setting.is_refused)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node refuses the shared setting; first run: "
				   "cell nucleus follow %s",
				   in->cell);
	if (!only_replaces && !*setting.own && !setting.is_edited)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node has no setting of its own for %s", in->cell);
	if (setting_is_kind(in->cell, "file") && base_check(nucleus, call, in->cell) < 0)
		return cell_error(call)->code;
	return sync_write(nucleus, call,
			  (struct config_setting){ .cell = in->cell, .value = setting.own },
			  false);
}

static int change(struct cell_call *call, void *self, const struct config_order *in)
{
	struct config_setting setting;
	int err = owner_check(call);

	if (err)
		return err;
	if (!cell_name_is_valid(in->cell) ||
	    !facts_get(facts_shipped(in->cell), "settings", "kind"))
		return cell_refuse(call, CELL_NOT_FOUND,
				   "that cell has no shared setting; see cell-servers(7)");
	if (in->action == CONFIG_ACTION_SHARE || in->action == CONFIG_ACTION_REPLACE)
		return share(self, call, in);
	copy_note_all_hosts(self, call);
	err = copy_get(call, in->cell, &setting);
	if (err)
		return err;
	switch (in->action) {
	case CONFIG_ACTION_REFUSE:
		setting.is_refused = true;
		return copy_put(self, call, &setting);
	case CONFIG_ACTION_FOLLOW:
		setting.is_refused = false;
		if (setting.serial)
			setting.is_edited = false;
		return copy_put(self, call, &setting);
	case CONFIG_ACTION_RESUME:
		if (!setting.is_paused)
			return 0;
		setting.is_paused = false;
		return sync_write(self, call, setting, true);
	default: return cell_refuse(call, CELL_INVALID_ARGUMENT, "unknown action");
	}
}

/* The node's files have come back, and must follow the mesh as they did before. */
static int own_restore(struct nucleus *nucleus, struct cell_call *call,
		       const struct config_setting *saved)
{
	struct config_setting setting;
	const int err = copy_get(call, saved->cell, &setting);

	if (err)
		return err;
	setting.is_refused |= saved->is_refused;
	setting.own = saved->own;
	setting.is_edited = saved->is_edited;
	return copy_put(nucleus, call, &setting);
}

/* A copy of the mesh reaches no outside server. A task comes back through its own cell. */
static int restore(struct cell_call *call, void *self, const struct config_saved *in,
		   struct config_copy *out)
{
	const struct cell_bytes file = { .len = in->n_file, .at = in->file };
	struct config_copy saved;
	int err = owner_check(call)
			  ?: message_decode(cell_arena(call), &config_copy_type, file, &saved,
					    cell_error_slot(call));

	for (size_t i = 0; !err && i < saved.n_settings; i++) {
		struct config_setting it = saved.settings[i];

		err = own_restore(self, call, &it);
		if (err || !in->is_main || !it.serial || setting_is_kind(it.cell, "task"))
			continue;
		if (in->is_copy && *it.value && setting_is_kind(it.cell, "hosts"))
			it.is_paused = true;
		err = sync_write(self, call, it, false);
		if (!err && it.is_paused)
			err = cell_append(call, out->n_settings, out->settings, it);
	}
	return err;
}

int config_serve(struct cell_call *call, struct nucleus *nucleus)
{
	static const struct config_handlers handlers = {
		.get = get,
		.put = put,
		.change = change,
		.list = list,
		.sync = sync_now,
		.restore = restore,
	};

	return cell_serve(call, &config_service, &handlers, nucleus);
}
