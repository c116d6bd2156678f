/* The methods of proto/config.proto. */
#include "../nucleus.h"

#include "core.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>

#define RETRY_MS 200

/* ---- for the cells ---- */

static bool is_local_cell(const struct nucleus *nucleus, struct cell_call *call)
{
	return facts_of_caller(call) &&
	       strcmp(cell_call_peer(call)->node, nucleus->node) == 0;
}

static bool is_for_owner(struct cell_call *call, const char *setting)
{
	return setting_is_alert(setting) && cell_call_peer(call)->is_owner;
}

/* On a new server, the cell should not start with its defaults. */
static int files_prepare(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	if (!nucleus->config.has_synced)
		(void)sync_run(nucleus, cell_within_ms(call, CONFIG_WAKE_MS),
			       &(struct sync_result){ 0 });
	return files_update(nucleus, call, cell) ?: files_note_start(nucleus, call, cell);
}

static int get(struct cell_call *call, void *self, const struct config_setting *in,
	       struct config_setting *out)
{
	const bool is_hosts = setting_is_kind(in->cell, "hosts");
	const bool may_get = is_local_cell(self, call) &&
			     (is_hosts || facts_caller_is(call, setting_reader(in->cell)));
	int err = 0;

	if (!may_get && !is_for_owner(call, in->cell))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only a shipped cell of this node may get its setting");
	if (is_hosts)
		err = copy_note_hosts(self, call, in->cell);
	if (setting_is_kind(in->cell, "files"))
		err = files_prepare(self, call, in->cell);
	if (!err)
		err = copy_get(call, in->cell, out);
	if (!err)
		out->used = setting_in_force(out);
	return err;
}

static int put(struct cell_call *call, void *self, const struct config_setting *in)
{
	const bool may_put = is_local_cell(self, call) && facts_caller_is(call, in->cell) &&
			     setting_is_kind(in->cell, "task");

	if (!may_put && !is_for_owner(call, in->cell))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may change that setting");
	return sync_write(self, call, *in, true);
}

/* ---- for the other servers ---- */

static int server_check(struct cell_call *call)
{
	struct core_servers servers;
	const int err = servers_get(call, &servers);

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
	(void)files_note_all(nucleus, call); /* the check "settings" tells of a failure */
	err = copy_read(call, &copy);
	for (size_t i = 0; !err && i < copy.n_settings; i++) {
		struct config_setting setting = copy.settings[i];

		setting.n_hidden = 0;
		setting.n_own_hidden = 0;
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
	err = files_note_all(nucleus, call) ?: copy_read(call, out);
	out->is_writing = nucleus->config.is_writing;
	return err;
}

/* A first server may not have founded consensus yet. The caller's deadline ends the tries. */
static int owner_sync(struct nucleus *nucleus, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int err;

	while ((err = sync_run(nucleus, call, &(struct sync_result){ 0 })) ==
	       CELL_UNAVAILABLE) {
		cell_rewind(call, mark);
		err = cell_sleep_ms(call, RETRY_MS);
		if (err)
			break;
	}
	return err;
}

static int sync_now(struct cell_call *call, void *self)
{
	if (cell_call_peer(call)->is_owner)
		return owner_sync(self, call);
	return server_check(call) ?: sync_run(self, call, &(struct sync_result){ 0 });
}

/* The caller sees by the serial whether the sync has brought its value. */
static int apply(struct cell_call *call, void *self, const struct config_order *in,
		 struct config_setting *out)
{
	int err = server_check(call);

	if (err)
		return err;
	(void)sync_run(self, call, &(struct sync_result){ 0 });
	if (setting_is_kind(in->cell, "files"))
		err = files_apply(self, call, in->cell);
	return err ?: copy_get(call, in->cell, out);
}

/* ---- for the owner ---- */

static int follow(struct nucleus *nucleus, struct cell_call *call,
		  struct config_setting setting)
{
	int err;

	if (*setting.trouble)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", setting.trouble);
	setting.is_refused = false;
	if (setting.serial)
		setting.is_edited = false;
	err = copy_put(nucleus, call, &setting);
	if (err || !setting.serial || !setting_is_kind(setting.cell, "files"))
		return err;
	return files_apply(nucleus, call, setting.cell);
}

static int change(struct cell_call *call, void *self, const struct config_order *in,
		  struct config_outcome *out)
{
	struct config_setting setting;
	int err = owner_check(call);

	if (err)
		return err;
	if (setting_is_alert(in->cell) && in->action != CONFIG_ACTION_RESUME)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "all servers share the alerts; see: cell alert --help");
	if (!setting_is_alert(in->cell) &&
	    (!cell_name_is_valid(in->cell) ||
	     !facts_get(facts_shipped(in->cell), "settings", "kind")))
		return cell_refuse(call, CELL_NOT_FOUND,
				   "that cell has no shared setting; see cell-servers(7)");
	if (in->action == CONFIG_ACTION_SHARE || in->action == CONFIG_ACTION_REPLACE)
		return share_run(self, call, in, out);
	copy_note_all_hosts(self, call);
	err = files_note_all(self, call) ?: copy_get(call, in->cell, &setting);
	if (err)
		return err;
	switch (in->action) {
	case CONFIG_ACTION_REFUSE:
		setting.is_refused = true;
		return copy_put(self, call, &setting);
	case CONFIG_ACTION_FOLLOW: return follow(self, call, setting);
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
	const bool is_files = setting_is_kind(saved->cell, "files");
	int err = is_files ? files_note(nucleus, call, saved->cell) : 0;

	if (!err)
		err = copy_get(call, saved->cell, &setting);
	if (err)
		return err;
	setting.is_refused |= saved->is_refused;
	if (!is_files)
		setting.own = saved->own;
	setting.is_edited = saved->is_edited;
	return copy_put(nucleus, call, &setting);
}

/* The mesh keeps its own receivers. A copy must not alert those of the original. */
static int alert_restore(struct nucleus *nucleus, struct cell_call *call,
			 struct config_setting saved, bool is_copy,
			 struct config_copy *paused)
{
	struct config_setting own;
	const int err = copy_get(call, saved.cell, &own);

	if (err || *setting_in_force(&own) || !*saved.value)
		return err;
	saved.is_paused |= is_copy;
	if (sync_write(nucleus, call, saved, false) < 0)
		return cell_error(call)->code;
	if (!saved.is_paused)
		return 0;
	saved.n_hidden = 0;
	return cell_append(call, paused->n_settings, paused->settings, saved);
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
		if (setting_is_alert(it.cell)) {
			err = alert_restore(self, call, it, in->is_copy, out);
			continue;
		}
		if (in->is_copy && *it.value && setting_is_kind(it.cell, "hosts"))
			it.is_paused = true;
		/* The serials of the saved mesh mean nothing here. */
		it.shared_by = "";
		it.shared_serial = 0;
		if (setting_is_kind(it.cell, "files"))
			err = files_restored(call, &saved.settings[i], &it);
		if (!err)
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
		.apply = apply,
		.list = list,
		.sync = sync_now,
		.restore = restore,
	};

	return cell_serve(call, &config_service, &handlers, nucleus)
		       ?: held_setting_serve(call, nucleus);
}
