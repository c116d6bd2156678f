#include "conf_recover.h"

#include "../../../runtime/machine/conf_copy.h"
#include "name.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <string.h>

#define PATH_SIZE (2 * PATH_MAX + 32)

struct recovery {
	struct command *command;
	const struct setup *setup;
	char copy[PATH_MAX + 32];
	char folder[PATH_MAX]; /* of node.conf */
};

static struct cell_arena *arena_of(const struct recovery *recovery)
{
	return cell_arena(command_call(recovery->command));
}

/* Where the entry PATH of the copy belongs. False if it is no file of settings. */
static bool place_find(const struct recovery *recovery, const char *path,
		       const struct stat *status, char out[PATH_SIZE])
{
	const char *name = path + strlen(recovery->copy);

	if (!status || !S_ISREG(status->st_mode) || strcmp(name, "/" CONF_COPY_ORIGIN) == 0)
		return false;
	if (strcmp(name, "/node.conf") == 0)
		(void)snprintf(out, PATH_SIZE, "%s", recovery->setup->conf);
	else
		(void)snprintf(out, PATH_SIZE, "%s%s", recovery->folder, name);
	return true;
}

/* Ends the walk with 1 at a file that is missing or differs. */
static int on_compare(void *userdata, const char *path, const struct stat *status)
{
	const struct recovery *recovery = userdata;
	struct cell_arena *arena = arena_of(recovery);
	char place[PATH_SIZE], *kept, *present;
	size_t len;

	if (!place_find(recovery, path, status, place))
		return 0;
	return path_read(path, CONF_COPY_FILE_MAX, arena, &kept, &len, NULL) < 0 ||
	       path_read(place, CONF_COPY_FILE_MAX, arena, &present, &len, NULL) < 0 ||
	       strcmp(kept, present) != 0;
}

/* A file that is there stays, unless it is node.conf. */
static int on_restore(void *userdata, const char *path, const struct stat *status)
{
	const struct recovery *recovery = userdata;
	struct command *command = recovery->command;
	char place[PATH_SIZE], *text;
	size_t len;
	int r;

	if (!place_find(recovery, path, status, place))
		return 0;
	if (strcmp(place, recovery->setup->conf) != 0 && path_exists(place))
		return 0;
	r = path_read(path, CONF_COPY_FILE_MAX, arena_of(recovery), &text, &len,
		      &command->error);
	if (r < 0)
		return r;
	r = folder_create_above(place, 0755);
	if (r == 0)
		r = path_put(place, text, len, status->st_mode & 0644,
			     PUT_SYNC | PUT_SYNC_NAME);
	if (r < 0)
		return path_fail(&command->error, r, "write", place);
	fprintf(command->err.file, "%s: restored %s from the state directory\n",
		command->name, place);
	return 0;
}

/* Whether the copy was made of the folder that is in use now. */
static bool is_at_origin(const struct recovery *recovery)
{
	char path[PATH_SIZE], kept[CONF_COPY_ORIGIN_SIZE], present[CONF_COPY_ORIGIN_SIZE];

	(void)snprintf(path, sizeof path, "%s/" CONF_COPY_ORIGIN, recovery->copy);
	conf_copy_origin(recovery->folder, present);
	return file_read(path, kept, sizeof kept) > 0 && strcmp(kept, present) == 0;
}

/* The next start would overwrite the copy. */
static int copy_set_aside(const struct recovery *recovery)
{
	struct command *command = recovery->command;
	char old[PATH_SIZE];
	int r;

	(void)snprintf(old, sizeof old, "%s.old", recovery->copy);
	r = path_remove(old, &command->error);
	if (r == 0)
		r = path_rename(recovery->copy, old, &command->error);
	if (r < 0)
		return r;
	fprintf(command->err.file,
		"%s: warning: the files in %s stay; the node's earlier settings are in %s\n",
		command->name, recovery->folder, old);
	return 0;
}

/* An owner who empties the state directory may overlook the hidden folder. */
static bool has_state(const struct recovery *recovery)
{
	const char **names;
	size_t n = 0;

	(void)folder_list(recovery->setup->statedir, "[!.]*", arena_of(recovery), &names, &n,
			  NULL);
	return n > 0;
}

int conf_recover(struct command *command, const struct setup *setup)
{
	struct recovery recovery = { .command = command, .setup = setup };
	char name[SETUP_NAME_SIZE];
	int r = 0;

	(void)snprintf(recovery.copy, sizeof recovery.copy, "%s/" CONF_COPY_FOLDER,
		       setup->statedir);
	(void)snprintf(recovery.folder, sizeof recovery.folder, "%s", setup->conf);
	*strrchr(recovery.folder, '/') = '\0';
	if (!has_state(&recovery))
		return 0;
	if (!path_exists(recovery.copy)) {
		if (!setup->is_made && name_find_in_state(setup, name))
			fprintf(command->err.file,
				"%s: warning: the node's earlier node.conf is gone; the new %s "
				"has the default settings\n",
				command->name, setup->conf);
		return 0;
	}
	if (setup->is_made && is_at_origin(&recovery))
		return 0;
	if (!setup->is_made || setup_conf_is_default(setup))
		r = path_walk(recovery.copy, on_restore, &recovery);
	if (r < 0 || path_walk(recovery.copy, on_compare, &recovery) == 0)
		return r;
	return copy_set_aside(&recovery);
}
