/* Opens and checks the file of a backup. */
#include "restoring.h"

#include "remote.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <sys/stat.h>

int restoring_read(struct restoring *restoring, const char *verb, tar_wants_fn *wants)
{
	struct cell_error *err = &restoring->command->error;
	json_t *contents = NULL;
	int r;

	bar_step(&restoring->bar, verb, restoring->path,
		 (uint64_t)lseek(restoring->fd, 0, SEEK_END));
	r = tar_read(restoring->fd, wants, restoring, &restoring->bar.watcher, &contents,
		     err);
	json_decref(restoring->contents);
	restoring->contents = contents;
	out_progress_end(&restoring->bar.line);
	return r < 0 ? cell_wrap(err, r, "'%s'", restoring->path) : 0;
}

int restoring_open(struct restoring *restoring)
{
	struct stat status;

	if (stat(restoring->path, &status) == 0 && S_ISDIR(status.st_mode))
		return command_fail(restoring->command, -EINVAL,
				    "'%s' is a folder: name one of its files",
				    restoring->path);
	bar_init(&restoring->bar, restoring->command);
	if (remote_is_url(restoring->path))
		restoring->fd = remote_download(restoring->command, restoring->options,
						restoring->path, &restoring->bar);
	else
		restoring->fd = path_open(restoring->path, SIZE_MAX, &(size_t){ 0 },
					  &restoring->command->error);
	if (restoring->fd < 0)
		return restoring->fd;
	if (restoring_read(restoring, "checking", NULL) < 0)
		return restoring->command->error.code;
	if (json_object_get(restoring->contents, "round"))
		return command_fail(
			restoring->command, CELL_INVALID_ARGUMENT,
			"'%s' has only changes: give the folder of the backups to `cell restore %s`",
			restoring->path, restoring->options->objects ? "--objects" : "--to");
	return 0;
}

void restoring_deinit(struct restoring *restoring)
{
	fd_close(&restoring->fd);
	key_file_close(&restoring->keys);
	json_decref(restoring->contents);
}

bool contents_are_of_mesh(const json_t *contents)
{
	return json_object_get(contents, "nodes") != NULL;
}

int backup_verify(struct command *command, const struct backup_options *options,
		  const char *path)
{
	cell_cleanup(restoring_deinit) struct restoring restoring = { .command = command,
								      .options = options,
								      .path = path };
	int r = restoring_open(&restoring) ?: contents_print(command, restoring.contents);
	const char *lacks;

	if (r == 0)
		r = contents_check(command, restoring.contents, "the rest can be restored");
	if (r == 0)
		r = key_file_open(&restoring.keys, command, options, path, restoring.fd,
				  restoring.contents)
			    ?: key_file_verify(&restoring.keys, command);
	if (r < 0)
		return r;
	lacks = contents_lacks(command, restoring.contents);
	if (!lacks && json_object_get(restoring.contents, "is_part"))
		lacks = "the other parts of the mesh's backup";
	if (lacks)
		backup_warn(command, "'%s' is undamaged, but partial: it lacks %s", path,
			    lacks);
	if (plan_other_region(restoring.contents)) {
		backup_warn(
			command,
			"'%s' is undamaged, but lacks the rows of the region '%s': each region needs its own backup; see db-home(7)",
			path, plan_other_region(restoring.contents));
		return 0;
	}
	if (lacks)
		return 0;
	command_note(command, "'%s' is whole: %s%s at %s", path,
		     contents_are_of_mesh(restoring.contents) ? "the mesh of " : "",
		     show_text(restoring.contents, "node"),
		     show_text(restoring.contents, "time"));
	return 0;
}
