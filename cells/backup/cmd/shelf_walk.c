#include "shelf_walk.h"

#include "../names.h"
#include "chain.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <limits.h>
#include <stdlib.h>

static int time_compare(const void *left, const void *right)
{
	const char *a = *(const char *const *)left, *b = *(const char *const *)right;

	return strcmp(b + name_stem_len(b), a + name_stem_len(a));
}

/* The newest comes first, whichever server has made it. */
static int backups_list(const struct shelf *shelf, const char ***ret_names, size_t *ret_n)
{
	const char **names;
	size_t n_all = 0, n = 0;
	const int r = shelf_list(shelf, "", &names, &n_all);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n_all; i++)
		if (name_stem_len(names[i]))
			names[n++] = names[i];
	if (n)
		qsort(names, n, sizeof *names, time_compare);
	*ret_names = names;
	*ret_n = n;
	return 0;
}

int shelf_walk_open(struct shelf *ret, struct command *command, const char *secret,
		    const char *path, bool *ret_is_folder)
{
	const bool is_url = remote_is_url(path);
	const char *folder = path, **names;
	struct stat status;
	size_t n = 0;
	int r;

	*ret_is_folder = false;
	if (!is_url) {
		if (stat(path, &status) < 0 || !S_ISDIR(status.st_mode))
			return 0;
		folder = realpath(path, command_alloc(command, PATH_MAX));
		if (!folder)
			return path_fail(&command->error, -errno, "read", path);
	}
	r = shelf_open(ret, command, secret, folder) ?: backups_list(ret, &names, &n);
	*ret_is_folder = n > 0;
	/* The URL may name a file, and its key need not have the right to list. */
	if (is_url) {
		command->error.code = 0;
		return 0;
	}
	if (r < 0 || n)
		return r;
	return command_fail(
		command, CELL_NOT_FOUND,
		"'%s' has no backups of --keep or --continuous: name a backup, or the folder that has it",
		path);
}

/* ---- walking ---- */

struct walk {
	const struct shelf *shelf;
	shelf_walk_fn *fn;
	void *userdata;
};

/* Another file may have what this one had. */
static int damage_skip(struct command *command, int r)
{
	if (r != CELL_DATA_LOSS && r != CELL_NOT_FOUND)
		return r;
	backup_warn(command, "%s", backup_error(command)->text);
	command->error.code = 0;
	return 0;
}

static int round_visit(const struct walk *walk, const json_t *head, uint64_t number)
{
	json_auto_t *contents = NULL;
	cell_cleanup(fd_close) int fd =
		chain_round_open(walk->shelf, head, number, &contents);

	if (fd < 0)
		return damage_skip(walk->shelf->command, fd);
	return walk->fn(walk->userdata, fd, contents);
}

static int backup_visit(const struct walk *walk, const char *name)
{
	struct command *command = walk->shelf->command;
	cell_cleanup(fd_close) int fd = shelf_get(walk->shelf, name);
	json_auto_t *contents = NULL;
	int r;

	if (fd < 0)
		return damage_skip(command, fd);
	r = tar_read(fd, NULL, NULL, NULL, &contents, &command->error);
	if (r < 0)
		return damage_skip(command, cell_wrap(&command->error, r, "'%s'", name));
	return walk->fn(walk->userdata, fd, contents);
}

/* NULL if no changes follow the backup NAME. */
static const json_t *head_find(const json_t *heads, const char *name)
{
	const json_t *head;
	size_t i;

	json_array_foreach(heads, i, head)
		if (strcmp(show_text(head, "base"), name) == 0)
			return head;
	return NULL;
}

int shelf_walk(const struct shelf *shelf, shelf_walk_fn *fn, void *userdata)
{
	const struct walk walk = { .shelf = shelf, .fn = fn, .userdata = userdata };
	json_auto_t *heads = NULL;
	const char **names;
	size_t n = 0;
	int r = chains_read(shelf, &heads) ?: backups_list(shelf, &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const json_t *head = head_find(heads, names[i]);

		for (uint64_t k = show_number(head, "rounds"); r == 0 && k > 0; k--)
			r = round_visit(&walk, head, k);
		if (r == 0)
			r = backup_visit(&walk, names[i]);
	}
	return r == SHELF_WALK_DONE ? 0 : r;
}
