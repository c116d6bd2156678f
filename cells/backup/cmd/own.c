#include "own.h"

#include "config.cell.h"
#include "due.cell.h"
#include "mail.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/held.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/node_files.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <fnmatch.h>

/* In the state directory, from own_save() to own_forget(). */
#define KEPT ".kept"

#define OVERRIDES    ".cell.d"
#define DIGEST_BYTES 16

/* ---- members ---- */

const struct facts *own_cell_of(const char *member)
{
	const char *state = text_after(member, "state/"), *conf = text_after(member, "conf/");
	struct folder_name folder;

	if (state)
		return folder_name_parse(&folder, state) ? facts_shipped(folder.cell) : NULL;
	for (const struct facts *it = facts_next(NULL); conf && it; it = facts_next(it))
		if (starts_with(text_after(conf, it->name) ?: "", OVERRIDES))
			return it;
	return NULL;
}

/* The name of MEMBER within its state folder, or its folder of overrides; "" for those. */
static const char *file_of(const char *member)
{
	const char *slash = strchr(strchr(member, '/') + 1, '/');

	return slash ? slash + 1 : "";
}

static bool is_setting(const struct facts *facts, const char *file)
{
	char patterns[HELD_TEXT_SIZE], *rest = patterns;

	(void)snprintf(patterns, sizeof patterns, "%s",
		       facts_get(facts, "settings", "files") ?: "");
	while (rest && *file)
		if (fnmatch(strsep(&rest, " "), file, FNM_PATHNAME) == 0)
			return true;
	return false;
}

bool own_replaces(const json_t *own, const struct facts *facts, const char *member)
{
	if (!facts || !json_object_get(own, facts->name))
		return false;
	return starts_with(member, "conf/") || facts_have(facts, "copy", "own", "state") ||
	       is_setting(facts, file_of(member));
}

/* That is the first of the cell's files, unless its facts name an override. */
bool own_names_server(const struct facts *facts, const char *member)
{
	const char *override = facts_get(facts, "copy", "override");
	const char *files = facts_get(facts, "settings", "files"), *file;

	if (!facts_have(facts, "copy", "own", "settings"))
		return false;
	file = file_of(member);
	if (override)
		return starts_with(member, "conf/") && strcmp(file, override) == 0;
	return starts_with(member, "state/") && strlen(file) == strcspn(files, " ") &&
	       starts_with(files, file);
}

const char *own_digest(struct command *command, const struct facts *facts, const char *text,
		       size_t len)
{
	uint8_t hash[DIGEST_BYTES];
	char hex[2 * DIGEST_BYTES + 1];

	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)text, len, NULL, 0);
	return command_text(command, "%s %s", facts->name,
			    sodium_bin2hex(hex, sizeof hex, hash, sizeof hash));
}

/* ---- before the cells stop ---- */

static const char *folder_of(const struct part *part, const struct facts *facts)
{
	return part_path(part, command_text(part->command, "%s%s", facts->name,
					    facts_state_suffix(facts, part->node.statedir)));
}

static const char *kept_path(const struct part *part, const char *name)
{
	return part_path(part, command_text(part->command, KEPT "/%s", name));
}

static int mode_narrow(void *err, const char *path, const struct stat *status)
{
	if (status && (S_ISLNK(status->st_mode) || chmod(path, status->st_mode & 0700) == 0))
		return 0;
	return path_fail(err, -errno, "protect", path);
}

/* It has keys. */
static int folder_copy(const char *from, const char *to, struct cell_error *err)
{
	return path_copy(from, to, err) ?: path_walk(to, mode_narrow, err);
}

int own_list(struct part *part, json_t *own)
{
	struct config_copy copy;
	const int r = config_list(command_call(part->command), &copy);

	for (size_t i = 0; r == 0 && i < copy.n_settings; i++) {
		const struct config_setting *it = &copy.settings[i];
		const struct facts *facts = facts_shipped(it->cell);

		if (*it->used && facts_get(facts, "settings", "kind") &&
		    !facts_have(facts, "settings", "kind", "task"))
			(void)json_object_set_new(own, it->cell, json_true());
	}
	return r;
}

static int server_check(struct part *part, const struct facts *facts, const json_t *digests)
{
	struct command *command = part->command;
	const char *files = facts_get(facts, "settings", "files"), *path;
	const char *override = facts_get(facts, "copy", "override");
	char *text;
	size_t len;
	int r = 0;

	if (override)
		r = override_find(command_call(command),
				  command_text(command, "%s" OVERRIDES "/%s", facts->name,
					       override),
				  &path);
	else
		path = command_text(command, "%s/%.*s", folder_of(part, facts),
				    (int)strcspn(files, " "), files);
	if (r < 0 || !path_exists(path))
		return r;
	r = path_read(path, NODE_FILE_MAX_BYTES, cell_arena(command_call(command)), &text,
		      &len, &command->error);
	if (r < 0 || !json_object_get(digests, own_digest(command, facts, text, len)))
		return r;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"'%s' equals the original's, so the copy would write there; name another server, or add a comment if it is one",
		path);
}

int own_check_servers(struct part *part, const json_t *digests)
{
	int r = 0;

	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it))
		if (facts_have(it, "copy", "own", "settings"))
			r = server_check(part, it, digests);
	return r;
}

/* *RET_IS_THERE: whether the database has TABLE of CELL. */
static int table_find(struct part *part, const char *cell, const char *table,
		      bool *ret_is_there)
{
	static const char *const argv[] = { "cell", "db", "tables", "--json", NULL };
	cell_cleanup(fd_close) int fd = spool_open(part->command, part->folder);
	json_auto_t *rows = NULL;
	const int r = fd < 0 ? fd : backup_run(part->command, argv, fd);

	if (r < 0)
		return r;
	if (lseek(fd, 0, SEEK_SET) == 0)
		rows = json_loadfd(fd, 0, NULL);
	if (!json_is_array(rows))
		return command_fail(part->command, CELL_INTERNAL,
				    "`cell db tables` gives no list");
	*ret_is_there = false;
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (strcmp(show_text(json_array_get(rows, i), "store"), cell) == 0 &&
		    strcmp(show_text(json_array_get(rows, i), "name"), table) == 0)
			*ret_is_there = true;
	return 0;
}

int own_read_mail_server(struct part *part, const struct mail_server **ret)
{
	const struct facts *facts = facts_shipped("mail");
	struct mail_server *server = command_alloc(part->command, sizeof *server);
	bool is_there = false;
	int r = 0;

	if (facts && path_exists(folder_of(part, facts)))
		r = table_find(part, facts->name, facts_get(facts, "copy", "rows"),
			       &is_there);
	if (r < 0 || !is_there)
		return r;
	r = mail_admin_get_server(command_call(part->command), server);
	if (r == 0 && (*server->url || server->wants_mailbox))
		*ret = server;
	return r;
}

typedef int table_fn(struct part *part, const char *cell, const char *table);

static int tables_visit(struct part *part, table_fn *visit)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		const char *rows = facts_get(it, "copy", "rows"), *table;
		char *words = rows ? command_text(part->command, "%s", rows) : NULL;

		while ((table = strsep(&words, " "))) {
			const int r = visit(part, it->name, table);

			if (r < 0)
				return r;
		}
	}
	return 0;
}

static int rows_save(struct part *part, const char *cell, const char *table)
{
	struct command *command = part->command;
	const char *name = command_text(command, "%s/%s", cell, table);
	const char *const argv[] = { "cell", "db", "scan", "--json", name, NULL };
	const char *path = kept_path(part, table);
	cell_cleanup(fd_close) int fd = -1;
	bool is_there = false;
	int r = 0;

	/* Else the cell has never run here, and the question would make a database. */
	if (path_exists(folder_of(part, facts_shipped(cell))))
		r = table_find(part, cell, table, &is_there);
	if (r < 0 || !is_there)
		return r;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return path_fail(&command->error, -errno, "write", path);
	r = backup_run(command, argv, fd);
	if (r == 0 && fsync(fd) < 0)
		return path_fail(&command->error, -errno, "sync", path);
	return r;
}

int own_save(struct part *part)
{
	struct cell_error *err = &part->command->error;
	const char *folder = part_path(part, KEPT);
	int r = own_forget(part);

	if (r == 0 && mkdir(folder, 0700) < 0)
		r = path_fail(err, -errno, "make", folder);
	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it))
		if (facts_have(it, "copy", "own", "state") &&
		    path_exists(folder_of(part, it)))
			r = folder_copy(folder_of(part, it), kept_path(part, it->name), err);
	if (r < 0)
		return r;
	return tables_visit(part, rows_save) ?: folder_sync(folder, err);
}

/* ---- while they are stopped ---- */

int own_clear_folder(struct part *part, const struct facts *facts, const char *name,
		     const char *aside)
{
	struct command *command = part->command;
	const char *folder = part_path(part, name), **files;
	const bool is_first = !path_exists(aside);
	size_t n = 0;
	int r;

	if (facts_have(facts, "copy", "own", "state"))
		return 0;
	r = backup_list(command, folder, "*", &files, &n);
	if (r == 0 && folder_create_above(command_text(command, "%s/.", aside), 0700) < 0)
		r = path_fail(&command->error, -errno, "make", aside);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *path = command_text(command, "%s/%s", folder, files[i]);

		if (is_setting(facts, files[i]))
			continue;
		if (is_first)
			r = path_rename(path, command_text(command, "%s/%s", aside, files[i]),
					&command->error);
		else
			r = path_remove(path, &command->error);
	}
	return r;
}

static int folder_merge(struct part *part, const struct facts *facts)
{
	struct cell_error *err = &part->command->error;
	const char *folder = folder_of(part, facts), *kept = kept_path(part, facts->name);
	const char *former = command_text(part->command, "%s/" RESTORED_FORMER, folder);

	if (!path_exists(kept))
		return 0;
	if (!path_exists(folder))
		return folder_copy(kept, folder, err);
	return path_remove(former, err) ?: folder_copy(kept, former, err);
}

int own_place_folders(struct part *part, const json_t *own)
{
	int r = 0;

	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it))
		if (facts_have(it, "copy", "own", "state") && !json_object_get(own, it->name))
			r = folder_merge(part, it);
	return r;
}

/* The backup has no such table. So the cell has nothing to send, and may make it. */
static int table_create(struct command *command, const char *cell)
{
	const struct core_disable_request enable = { .cell = cell, .enable = true };

	return core_disable(command_call(command), &enable, &(struct core_cell_info){ 0 })
		       ?: due_control_join(cell_to(command_call(command), cell, 0));
}

static int rows_put(struct part *part, const char *cell, const char *table)
{
	struct command *command = part->command;
	const char *name = command_text(command, "%s/%s", cell, table);
	const char *const argv[] = { "cell", "db", "put", "-q", name, NULL };
	cell_cleanup(fd_close) int fd = -1;
	bool is_there = false;
	size_t size = 0;
	int r;

	if (!path_exists(kept_path(part, table)))
		return 0;
	fd = path_open(kept_path(part, table), SIZE_MAX, &size, &command->error);
	if (fd < 0)
		return fd;
	if (!size)
		return 0;
	r = table_find(part, cell, table, &is_there);
	if (r == 0 && !is_there)
		r = table_create(command, cell);
	return r ?: backup_feed(command, argv, fd);
}

int own_put_rows(struct part *part)
{
	return tables_visit(part, rows_put);
}

int own_filter_settings(struct command *command, const json_t *own, struct cell_bytes *file)
{
	struct cell_call *call = command_call(command);
	struct config_copy saved, left = { 0 };
	int r = message_decode(cell_arena(call), &config_copy_type, *file, &saved,
			       &command->error);

	for (size_t i = 0; r == 0 && i < saved.n_settings; i++) {
		const char *cell = saved.settings[i].cell;

		if (!json_object_get(own, cell) && strcmp(cell, HELD_SETTING) != 0)
			r = cell_append(call, left.n_settings, left.settings,
					saved.settings[i]);
	}
	if (r < 0)
		return r;
	*file = message_encode(cell_arena(call), &config_copy_type, &left);
	return file->at ? 0 : no_memory(&command->error, "the settings");
}

int own_forget(struct part *part)
{
	return path_remove(part_path(part, KEPT), &part->command->error);
}
