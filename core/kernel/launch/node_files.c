#include "node_files.h"

#include "catalog.h"
#include "launch.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/fd.h>
#include <cell/internal/inifile.h>
#include <cell/internal/memory.h>
#include <cell/internal/node_files.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <node_files.cell.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+@"

/* ---- overrides ---- */

struct override {
	struct inifile file;
	const char *section;
	bool reaches_out;        /* it lets the cell reach a server */
	struct cell_error other; /* its first key that has another purpose */
};

static int on_section(void *userdata, const char *name, size_t)
{
	((struct override *)userdata)->section = name;
	return 0;
}

static int on_value(void *userdata, const char *key, size_t, char *)
{
	static const char *const reaching[] = { "hosts", "network" };
	static const char *const helping[] = { "env", "secrets" };
	struct override *it = userdata;
	const bool is_sandbox = strcmp(it->section, "sandbox") == 0;

	if (!key || strcmp(it->section, "uses") == 0)
		return 0;
	if (is_sandbox && strings_have(reaching, 2, key)) {
		it->reaches_out = true;
		return 0;
	}
	if (is_sandbox && strings_have(helping, 2, key))
		return 0;
	if (strcmp(it->section, "cell") == 0 && strcmp(key, "start") == 0)
		return 0;
	if (!it->other.code)
		(void)cell_fail(&it->other, CELL_FAILED_PRECONDITION,
				"%s:%u: '%s' cannot be shared; move it to another file",
				it->file.path, it->file.line_number, inifile_show(key).text);
	return 0;
}

/* Only an override that lets the cell reach a server is shared. It may do nothing else. */
static int override_check(const char *path, struct cell_bytes text, bool *ret_is_shared,
			  struct cell_error *err)
{
	struct override it = { .file = { .path = path,
					 .err = err,
					 .userdata = &it,
					 .on_section = on_section,
					 .on_value = on_value,
					 .allows_empty = true,
					 .allows_rest = true },
			       .section = "" };
	const int r = inifile_parse(&it.file, (const char *)text.at, text.len);

	if (r < 0)
		return r;
	if (it.reaches_out && it.other.code)
		return cell_fail(err, it.other.code, "%s", it.other.text);
	*ret_is_shared = it.reaches_out;
	return 0;
}

/* ---- names ---- */

struct folders {
	const char *patterns;    /* of the files in STATE */
	const char *state;       /* the cell's */
	const char *overrides;   /* the cell's */
	const char *name_prefix; /* of a file there */
};

static int folders_find(struct order_call *call, const char *name, struct folders *ret)
{
	const struct facts *facts = facts_shipped(name);
	const char *statedir = launch_of(call->daemon)->rundir.state;
	struct cell_arena *arena = &call->daemon->arena;
	const struct kernel_cell *cell;

	if (!facts_have(facts, "settings", "kind", "files") || strcmp(facts->name, name) != 0)
		return cell_fail(call->err, CELL_UNIMPLEMENTED, "%.63s shares no files",
				 name);
	catalog_lookup(call->daemon, name);
	cell = kernel_cell_find(&call->daemon->kernel, name);
	if (cell && cell->origin.is_user)
		return cell_fail(call->err, CELL_NOT_FOUND, "%s is a user's cell", name);
	ret->patterns = facts_get(facts, "settings", "files") ?: "";
	ret->state = cell_arena_printf(arena, "%s/%s%s", statedir, name,
				       facts_state_suffix(facts, statedir));
	ret->overrides =
		cell_arena_printf(arena, "%s/%s.cell.d", call->daemon->conf.overrides, name);
	ret->name_prefix = cell_arena_printf(arena, "%s.cell.d/", name);
	if (!ret->state || !ret->overrides || !ret->name_prefix)
		return no_memory(call->err, "the folders of %s", name);
	return 0;
}

static bool patterns_match(const char *patterns, const char *name)
{
	char copy[256], *rest = copy;

	(void)snprintf(copy, sizeof copy, "%s", patterns);
	while (rest)
		if (fnmatch(strsep(&rest, " "), name, FNM_PERIOD) == 0)
			return true;
	return false;
}

struct file {
	bool is_override;
	const char *folder;
	char path[PATH_MAX];
};

static int file_find(const struct folders *folders, const char *name, struct file *ret,
		     struct cell_error *err)
{
	const char *override = text_after(name, folders->name_prefix);
	const char *base = override ?: name;

	ret->is_override = override != NULL;
	ret->folder = override ? folders->overrides : folders->state;
	(void)snprintf(ret->path, sizeof ret->path, "%s/%s", ret->folder, base);
	if (!*base || base[strspn(base, NAME_CHARACTERS)] ||
	    strlen(name) > NODE_FILE_NAME_MAX ||
	    !patterns_match(override ? "*.conf" : folders->patterns, base))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' in '%s' cannot be shared; rename it",
				 inifile_show(base).text, ret->folder);
	return 0;
}

/* ---- reading ---- */

/* A cell may put a link into its state folder, and we may be root. */
static int file_load(struct order_call *call, const char *path, struct cell_bytes *ret)
{
	cell_cleanup(fd_close) int fd =
		open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
	struct stat status;
	uint8_t *bytes;
	ssize_t len;

	if (fd < 0 && errno == ELOOP)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION,
				 "%s is a link, which cannot be shared", path);
	if (fd < 0 || fstat(fd, &status) < 0)
		return path_fail(call->err, -errno, "read", path);
	if (!S_ISREG(status.st_mode) || status.st_size > NODE_FILE_MAX_BYTES)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION,
				 "%s must be a file of at most %d bytes", path,
				 NODE_FILE_MAX_BYTES);
	bytes = cell_arena_alloc(&call->daemon->arena, (size_t)status.st_size + 1);
	if (!bytes)
		return no_memory(call->err, "%s", path);
	len = read(fd, bytes, (size_t)status.st_size);
	if (len < 0)
		return path_fail(call->err, -errno, "read", path);
	*ret = (struct cell_bytes){ .at = bytes, .len = (size_t)len };
	return 0;
}

static int name_add(struct order_call *call, const char **names, const char *name)
{
	struct node_files_names *out = call->out;

	if (out->n_names == NODE_FILES_MAX)
		return cell_fail(call->err, CELL_RESOURCE_EXHAUSTED,
				 "a cell can share only %d files", NODE_FILES_MAX);
	names[out->n_names++] = name;
	return 0;
}

static int state_list(struct order_call *call, const struct folders *folders,
		      const char **names)
{
	const char **found;
	struct file file;
	size_t n;
	int r = folder_list(folders->state, "*", &call->daemon->arena, &found, &n, call->err);

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (!patterns_match(folders->patterns, found[i]))
			continue;
		r = file_find(folders, found[i], &file, call->err);
		if (r == 0)
			r = name_add(call, names, found[i]);
	}
	return r;
}

static int override_add(struct order_call *call, const struct folders *folders,
			const char **names, const char *base)
{
	struct cell_arena *arena = &call->daemon->arena;
	const char *name = cell_arena_printf(arena, "%s%s", folders->name_prefix, base);
	const char *path = cell_arena_printf(arena, "%s/%s", folders->overrides, base);
	bool is_shared = false;
	struct file file;
	char *text;
	size_t len;
	int r;

	if (!name || !path)
		return no_memory(call->err, "a path");
	r = path_read(path, NODE_FILE_MAX_BYTES, arena, &text, &len, call->err);
	if (r < 0)
		return r;
	r = override_check(path, (struct cell_bytes){ .at = (uint8_t *)text, .len = len },
			   &is_shared, call->err);
	if (r < 0 || !is_shared)
		return r;
	r = file_find(folders, name, &file, call->err);
	if (r < 0)
		return r;
	return name_add(call, names, name);
}

int order_list_files(struct order_call *call)
{
	const struct node_files_request *in = call->in;
	struct node_files_names *out = call->out;
	struct cell_arena *arena = &call->daemon->arena;
	const char **names = cell_arena_calloc(arena, NODE_FILES_MAX, sizeof *names);
	struct folders folders;
	const char **found;
	size_t n = 0;
	int r;

	if (!names)
		return no_memory(call->err, "names");
	out->names = names;
	r = folders_find(call, in->cell, &folders);
	if (r < 0)
		return r;
	r = state_list(call, &folders, names);
	if (r < 0)
		return r;
	r = folder_list(folders.overrides, "[!.]*.conf", arena, &found, &n, call->err);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = override_add(call, &folders, names, found[i]);
	return r;
}

static int part_find(struct order_call *call, struct file *ret)
{
	const struct node_files_part *in = call->in;
	struct folders folders;
	const int r = folders_find(call, in->cell, &folders);

	if (r < 0)
		return r;
	return file_find(&folders, in->name, ret, call->err);
}

int order_read_file(struct order_call *call)
{
	const struct node_files_part *in = call->in;
	struct node_files_part *out = call->out;
	struct cell_bytes bytes = { 0 };
	struct file file;
	int r = part_find(call, &file);

	if (r < 0)
		return r;
	r = file_load(call, file.path, &bytes);
	if (r < 0)
		return r;
	if (in->offset > bytes.len)
		return cell_fail(call->err, CELL_ABORTED, "%s has just changed", file.path);
	out->data = bytes.at + in->offset;
	out->n_data = MIN(bytes.len - in->offset, NODE_FILE_PART_BYTES);
	out->is_last = in->offset + out->n_data == bytes.len;
	return 0;
}

/* ---- writing ---- */

/* A file of the state folder may have a password, and its cell has another user. */
static int file_store(const struct file *file, const char *path, struct cell_bytes bytes,
		      struct cell_error *err)
{
	struct stat folder;
	int r;

	if (mkdir(file->folder, file->is_override ? 0755 : 0700) == 0)
		(void)folder_flush_above(file->folder);
	if (stat(file->folder, &folder) < 0)
		return path_fail(err, -errno, "create", file->folder);
	r = path_put(path, bytes.at, bytes.len, file->is_override ? 0644 : 0600,
		     PUT_SYNC | PUT_SYNC_NAME);
	if (r < 0)
		return path_fail(err, r, "write", path);
	/* The cell's next start does this, too. */
	if (!file->is_override)
		(void)!lchown(path, folder.st_uid, folder.st_gid);
	return 0;
}

static int old_keep(struct order_call *call, const struct file *file)
{
	struct cell_bytes bytes = { 0 };
	char old[PATH_MAX + sizeof ".old"];
	const int r = file_load(call, file->path, &bytes);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	(void)snprintf(old, sizeof old, "%s.old", file->path);
	return file_store(file, old, bytes, call->err);
}

static int file_install(struct order_call *call, const struct file *file,
			struct cell_bytes bytes)
{
	bool is_shared = true;
	int r;

	if (file->is_override && override_check(file->path, bytes, &is_shared, call->err) < 0)
		return call->err->code;
	if (!is_shared)
		return cell_fail(call->err, CELL_INVALID_ARGUMENT, "%s names no server",
				 file->path);
	r = old_keep(call, file);
	if (r < 0)
		return r;
	return file_store(file, file->path, bytes, call->err);
}

static int file_remove(struct order_call *call, const struct file *file)
{
	int r = old_keep(call, file);

	if (r < 0)
		return r;
	r = path_remove(file->path, call->err);
	if (r < 0)
		return r;
	return folder_sync(file->folder, call->err);
}

int order_write_file(struct order_call *call)
{
	/* There is one resolver, and it writes one file at a time. */
	static uint8_t incoming[NODE_FILE_MAX_BYTES];
	static size_t len;
	const struct node_files_part *in = call->in;
	struct file file;
	int r = part_find(call, &file);

	if (r < 0)
		return r;
	if (in->removes)
		return file_remove(call, &file);
	if (!in->offset)
		len = 0;
	if (in->offset != len || in->n_data > sizeof incoming - len)
		return cell_fail(call->err, CELL_ABORTED, "a part of %s does not fit",
				 file.path);
	if (in->n_data)
		memcpy(incoming + len, in->data, in->n_data);
	len += in->n_data;
	if (!in->is_last)
		return 0;
	r = file_install(call, &file, (struct cell_bytes){ .at = incoming, .len = len });
	explicit_bzero(incoming, len);
	len = 0;
	return r;
}
