#include "../nucleus.h"
#include "../agent/instances.h"

#include "core.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <string.h>

#define FILE_MAX_BYTES (16 * 1024 * 1024)

static const char *path_of(struct cell_call *call)
{
	return cell_arena_printf(cell_arena(call), "%s/settings", cell_state_folder() ?: "")
		       ?: "";
}

int copy_read(struct cell_call *call, struct config_copy *ret_copy)
{
	const char *path = path_of(call);
	char *bytes;
	size_t len;
	int err;

	*ret_copy = (struct config_copy){ 0 };
	if (!path_exists(path))
		return 0;
	err = path_read(path, FILE_MAX_BYTES, cell_arena(call), &bytes, &len,
			cell_error_slot(call));
	if (err)
		return err;
	if (message_decode(cell_arena(call), &config_copy_type,
			   (struct cell_bytes){ .len = len, .at = (uint8_t *)bytes },
			   ret_copy, NULL) < 0)
		return cell_refuse(call, CELL_DATA_LOSS,
				   "'%s' is damaged; remove it, and run: cell retire nucleus",
				   path);
	return 0;
}

int copy_get(struct cell_call *call, const char *cell, struct config_setting *ret_setting)
{
	struct config_copy copy;
	const int err = copy_read(call, &copy);

	if (!err)
		*ret_setting = setting_find(&copy, cell);
	return err;
}

static bool is_unchanged(struct cell_arena *arena, const struct config_setting *old,
			 const struct config_setting *next)
{
	const struct cell_bytes a = message_encode(arena, &config_setting_type, old);
	const struct cell_bytes b = message_encode(arena, &config_setting_type, next);

	return a.at && b.at && a.len == b.len && memcmp(a.at, b.at, a.len) == 0;
}

static int copy_write(struct cell_call *call, const struct config_copy *copy)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &config_copy_type, copy);
	const char *path = path_of(call);
	int r;

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "the settings");
	r = path_put(path, bytes.at, bytes.len, 0600, PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? path_fail(cell_error_slot(call), r, "write", path) : 0;
}

int copy_put(struct nucleus *nucleus, struct cell_call *call,
	     const struct config_setting *setting)
{
	struct config_copy copy, next = { 0 };
	struct config_setting old;
	int err = copy_read(call, &copy);

	if (err)
		return err;
	old = setting_find(&copy, setting->cell);
	if (is_unchanged(cell_arena(call), &old, setting))
		return 0;
	for (const struct config_setting *it = copy.settings;
	     !err && it < copy.settings + copy.n_settings; it++)
		if (strcmp(it->cell, setting->cell) != 0)
			err = cell_append(call, next.n_settings, next.settings, *it);
	if (err)
		return err;
	err = cell_append(call, next.n_settings, next.settings, *setting)
		      ?: copy_write(call, &next);
	if (err)
		return err;
	nucleus->config.must_tell = true;
	config_review(nucleus);
	return 0;
}

int copy_note_hosts(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting;
	struct core_cell_info info;
	struct core_hosts hosts;
	const char *own = "";
	int err = cell_look_up(call, cell, &info);

	if (err == CELL_NOT_FOUND || (!err && (!info.name || info.of_user)))
		return 0;
	if (!err)
		err = core_get_hosts(call, &(struct core_hosts_request){ .cell = cell },
				     &hosts);
	if (err)
		return err;
	for (size_t i = 0; own && i < hosts.n_hosts; i++)
		own = cell_arena_printf(cell_arena(call), "%s%s%s", own, i ? " " : "",
					hosts.hosts[i]);
	if (!own)
		return no_memory(cell_error_slot(call), "the hosts of %s", cell);
	err = copy_get(call, cell, &setting);
	if (err)
		return err;
	setting_note_own(&setting, &(struct config_setting){ .own = own });
	return copy_put(nucleus, call, &setting);
}

void copy_note_all_hosts(struct nucleus *nucleus, struct cell_call *call)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (setting_is_kind(it->name, "hosts"))
			(void)copy_note_hosts(nucleus, call, it->name);
}
