/* Settings of the kind "files". cellcore reads and writes them: proto/node_files.proto. */
#include "../nucleus.h"
#include "diff.h"

#include "core.cell.h"
#include "node_files.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/node_files.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum method { LIST_FILES, READ_FILE, WRITE_FILE };

static int core_ask(struct cell_call *call, enum method method, const void *in, void *out)
{
	static struct cell_ref core = { .cell = "core" };

	return cell_invoke(call, &core, &node_files_methods[method], in, out);
}

/* ---- the encoded form ---- */

int files_decode(struct cell_call *call, const uint8_t *bytes, size_t len,
		 struct config_files *ret_files)
{
	*ret_files = (struct config_files){ 0 };
	if (!len)
		return 0;
	return message_decode(cell_arena(call), &config_files_type,
			      (struct cell_bytes){ .at = bytes, .len = len }, ret_files,
			      cell_error_slot(call));
}

/* Make FILES the node's own. Only their names may reach consensus. */
static int own_set(struct cell_call *call, const struct config_files *files,
		   struct config_setting *setting)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &config_files_type, files);
	struct strbuf names = strbuf_new(cell_arena(call));

	for (size_t i = 0; i < files->n_files; i++)
		strbuf_put(&names, "%s%s", i ? " " : "", files->files[i].name);
	if (!bytes.at || !strbuf_text(&names))
		return no_memory(cell_error_slot(call), "the files of %s", setting->cell);
	setting->own = strbuf_text(&names);
	setting->own_hidden = bytes.at;
	setting->n_own_hidden = bytes.len;
	return 0;
}

static bool is_never_saved(const char *cell, const char *name)
{
	const struct facts *facts = facts_shipped(cell);

	for (const struct fact *it = facts->items; it < facts->items + facts->n_items; it++) {
		char pattern[NODE_FILE_NAME_MAX];

		if (strcmp(it->section, "backup-files") != 0 || strcmp(it->key, "never") != 0)
			continue;
		(void)snprintf(pattern, sizeof pattern, "%.*s", (int)strcspn(it->value, " "),
			       it->value);
		if (fnmatch(pattern, name, 0) == 0)
			return true;
	}
	return false;
}

int files_restored(struct cell_call *call, const struct config_setting *saved,
		   struct config_setting *ret_next)
{
	struct config_setting setting = setting_empty(saved->cell);
	struct config_files all, kept = { 0 };
	int err = files_decode(call, saved->hidden, saved->n_hidden, &all);

	for (size_t i = 0; !err && i < all.n_files; i++)
		if (!is_never_saved(saved->cell, all.files[i].name))
			err = cell_append(call, kept.n_files, kept.files, all.files[i]);
	if (!err)
		err = own_set(call, &kept, &setting);
	if (!err)
		*ret_next = setting_from_own(&setting);
	return err;
}

/* ---- reading ---- */

static int file_read(struct cell_call *call, const char *cell, const char *name,
		     struct config_file *ret_file)
{
	struct strbuf data = strbuf_new(cell_arena(call));
	struct node_files_part part = { 0 };

	while (!part.is_last) {
		const struct node_files_part request = { .cell = cell,
							 .name = name,
							 .offset = (uint32_t)data.len };
		const int err = core_ask(call, READ_FILE, &request, &part);

		if (err)
			return err;
		if (part.n_data)
			strbuf_add(&data, (const char *)part.data, part.n_data);
		if (!strbuf_text(&data))
			return no_memory(cell_error_slot(call), "%s", name);
	}
	*ret_file = (struct config_file){ .name = name,
					  .data = (const uint8_t *)data.text,
					  .n_data = data.len };
	return 0;
}

static int own_read(struct cell_call *call, struct config_setting *now)
{
	const struct node_files_request request = { .cell = now->cell };
	struct config_files files = { 0 };
	struct node_files_names list;
	int err = core_ask(call, LIST_FILES, &request, &list);

	for (size_t i = 0; !err && i < list.n_names; i++) {
		struct config_file file;

		err = file_read(call, now->cell, list.names[i], &file)
			      ?: cell_append(call, files.n_files, files.files, file);
	}
	if (!err)
		err = own_set(call, &files, now);
	if (!err && now->n_own_hidden > NODE_FILE_MAX_BYTES)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "its files have more than %d bytes", NODE_FILE_MAX_BYTES);
	return err;
}

/* NOT_FOUND: a user's cell has that name. */
static int note_locked(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting, now = setting_empty(cell);
	int err = own_read(call, &now);

	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(call, err,
				   "the cellcore of %s has an earlier release; restart it",
				   nucleus->node);
	if (err == CELL_NOT_FOUND || err == CELL_DEADLINE_EXCEEDED || err == CELL_CANCELLED)
		return err;
	if (err)
		now.trouble = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	if (!now.trouble)
		return no_memory(cell_error_slot(call), "the files of %s", cell);
	err = copy_get(call, cell, &setting);
	if (err)
		return err;
	setting.trouble = now.trouble;
	if (!*now.trouble)
		setting_note_own(&setting, &now);
	return copy_put(nucleus, call, &setting);
}

int files_note(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	int err = task_lock_take(&nucleus->config.files_lock, call);

	if (err)
		return err;
	err = note_locked(nucleus, call, cell);
	task_lock_release(&nucleus->config.files_lock);
	return err == CELL_NOT_FOUND ? 0 : err;
}

int files_note_all(struct nucleus *nucleus, struct cell_call *call)
{
	struct core_servers servers;
	int err = servers_get(call, &servers);

	if (err || !servers.n_nodes)
		return err;
	for (const struct facts *it = facts_next(NULL); !err && it; it = facts_next(it))
		if (setting_is_kind(it->name, "files"))
			err = files_note(nucleus, call, it->name);
	return err;
}

/* ---- writing ---- */

static int file_write(struct cell_call *call, const char *cell,
		      const struct config_file *file)
{
	struct node_files_part part = { .cell = cell, .name = file->name };
	int err = 0;

	while (!err && !part.is_last) {
		part.offset += (uint32_t)part.n_data;
		part.n_data = MIN(file->n_data - part.offset, NODE_FILE_PART_BYTES);
		part.data = part.n_data ? file->data + part.offset : NULL;
		part.is_last = part.offset + part.n_data == file->n_data;
		err = core_ask(call, WRITE_FILE, &part, &(struct common_empty){ 0 });
	}
	return err;
}

static int files_replace(struct cell_call *call, const struct config_setting *setting)
{
	struct config_files old, next;
	int err = files_decode(call, setting->own_hidden, setting->n_own_hidden, &old)
			  ?: files_decode(call, setting->hidden, setting->n_hidden, &next);

	for (size_t i = 0; !err && i < next.n_files; i++)
		if (!file_equals(&next.files[i], files_find(&old, next.files[i].name)))
			err = file_write(call, setting->cell, &next.files[i]);
	for (size_t i = 0; !err && i < old.n_files; i++) {
		const struct node_files_part part = { .cell = setting->cell,
						      .name = old.files[i].name,
						      .removes = true };

		if (!files_find(&next, part.name))
			err = core_ask(call, WRITE_FILE, &part, &(struct common_empty){ 0 });
	}
	return err;
}

/* The marks reach the disk first. So after a crash, our own writing counts as no edit. */
static int write_locked(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting;
	const int err = note_locked(nucleus, call, cell) ?: copy_get(call, cell, &setting);

	if (err || !setting_is_behind(&setting))
		return err;
	setting.is_half_written = true;
	setting.must_restart = true;
	if (copy_put(nucleus, call, &setting) < 0 || files_replace(call, &setting) < 0)
		return cell_error(call)->code;
	cell_log(CELL_LOG_INFO, "config", "files_written", "of=%s", cell);
	return note_locked(nucleus, call, cell);
}

int files_update(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	int err = task_lock_take(&nucleus->config.files_lock, call);

	if (err)
		return err;
	err = write_locked(nucleus, call, cell);
	task_lock_release(&nucleus->config.files_lock);
	return err == CELL_NOT_FOUND ? 0 : err;
}

int files_note_start(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting;
	const int err = copy_get(call, cell, &setting);

	if (err || setting_is_behind(&setting))
		return err;
	setting.must_restart = false;
	return copy_put(nucleus, call, &setting);
}

static int apply_locked(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	struct config_setting setting;
	const int err = files_update(nucleus, call, cell) ?: copy_get(call, cell, &setting);

	if (err || !setting.must_restart)
		return err;
	return config_stop_cell(call, cell) ?: files_note_start(nucleus, call, cell);
}

int files_apply(struct nucleus *nucleus, struct cell_call *call, const char *cell)
{
	int err = task_lock_take(&nucleus->config.restart_lock, call);

	if (err)
		return err;
	err = apply_locked(nucleus, call, cell);
	task_lock_release(&nucleus->config.restart_lock);
	return err;
}
