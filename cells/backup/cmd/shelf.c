#include "shelf.h"

#include <cell/internal/path.h>

int shelf_open(struct shelf *ret, struct command *command, const char *secret,
	       const char *path)
{
	if (!remote_is_url(path)) {
		*ret = (struct shelf){ .command = command, .folder = path };
		return 0;
	}
	*ret = (struct shelf){ .command = command,
			       .remote = command_alloc(command, sizeof *ret->remote) };
	return remote_init(ret->remote, command, secret, path);
}

struct shelf shelf_of_target(const struct target *target)
{
	if (target->remote)
		return (struct shelf){ .command = target->command, .remote = target->remote };
	return (struct shelf){ .command = target->command, .folder = target->folder };
}

static const char *path_of(const struct shelf *shelf, const char *name)
{
	const char *folder = shelf->folder ?: shelf->remote->s3.location.path;

	return *folder ? command_text(shelf->command, "%s/%s", folder, name) : name;
}

struct shelf shelf_below(const struct shelf *shelf, const char *name)
{
	struct shelf below = { .command = shelf->command };

	if (shelf->folder) {
		below.folder = path_of(shelf, name);
		return below;
	}
	below.remote = command_alloc(shelf->command, sizeof *below.remote);
	below.remote->s3 = shelf->remote->s3;
	below.remote->s3.location.path = path_of(shelf, name);
	return below;
}

int shelf_list(const struct shelf *shelf, const char *prefix, const char ***ret_names,
	       size_t *ret_n)
{
	struct command *command = shelf->command;

	if (shelf->remote)
		return s3_list(command_call(command), &shelf->remote->s3, prefix, ret_names,
			       ret_n);
	return backup_list(command, shelf->folder, command_text(command, "%s*", prefix),
			   ret_names, ret_n);
}

/* What target.c and remote.c need to know of the folder. */
static struct target target_of(const struct shelf *shelf, const char *name)
{
	return (struct target){ .command = shelf->command,
				.path = path_of(shelf, name),
				.folder = shelf->folder ?: spool_folder(),
				.remote = shelf->remote };
}

int shelf_get(const struct shelf *shelf, const char *name)
{
	const struct target target = target_of(shelf, name);
	int fd;

	if (shelf->remote)
		return remote_download_sibling(&target, name);
	fd = path_open(target.path, SIZE_MAX, &(size_t){ 0 }, &shelf->command->error);
	return fd == -ENOENT ? CELL_NOT_FOUND : fd;
}

int shelf_begin(const struct shelf *shelf, const char *name, struct target *ret)
{
	const struct target beside = target_of(shelf, name);

	if (shelf->folder && !path_exists(shelf->folder)) {
		int r = target_make_folder(shelf->command, shelf->folder);

		if (r < 0)
			return r;
		r = folder_flush_above(shelf->folder);
		if (r < 0)
			return path_fail(&shelf->command->error, r, "sync", shelf->folder);
	}
	return target_open_beside(ret, &beside, name);
}

int shelf_remove(const struct shelf *shelf, const char *name)
{
	if (shelf->remote)
		return s3_remove(command_call(shelf->command), &shelf->remote->s3, name);
	return path_remove(path_of(shelf, name), &shelf->command->error);
}
