#include <cell/internal/packages.h>

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_known.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/trust.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PLACE_SIZE (PATH_MAX + 64)

const struct packages_variable packages_variables[] = {
	{ "CPATH", "include" },
	{ "LIBRARY_PATH", "lib" },
	{ "CELL_PROTO_PATH", "proto" },
	{ 0 },
};

bool packages_find(char ret_root[PATH_MAX])
{
	char path[PLACE_SIZE];
	struct stat status;

	if (!getcwd(ret_root, PATH_MAX))
		return false;
	if (lstat("cell.package", &status) == 0)
		return true;
	for (char *slash; (slash = strrchr(ret_root, '/')) > ret_root;) {
		*slash = '\0';
		(void)snprintf(path, sizeof path, "%s/cell.package", ret_root);
		/* Anybody can put a file into /tmp. */
		if (lstat(path, &status) == 0 &&
		    (status.st_uid == getuid() || status.st_uid == 0))
			return true;
	}
	return false;
}

static const char *place(char path[static PLACE_SIZE], const char *root, const char *name)
{
	(void)snprintf(path, PLACE_SIZE, "%s/" PACKAGES_FOLDER "/%s", root, name);
	return path;
}

/* The text of the list NAME, in ARENA. */
static int list_read(const char *root, const char *name, struct cell_arena *arena,
		     char **ret_text, struct cell_error *err)
{
	char path[PLACE_SIZE], *text = NULL;
	FILE *file = fopen(place(path, root, name), "re");
	size_t size = 0;
	ssize_t len = file ? getdelim(&text, &size, '\0', file) : -1;
	int r = 0;

	if (!file || !feof(file))
		r = cell_fail(err, -EIO, "cannot read '%s': %s", path, strerror(errno));
	else if (!(*ret_text = cell_arena_strdup(arena, len > 0 ? text : "")))
		r = no_memory(err, "%s", path);
	if (file)
		(void)fclose(file);
	free(text);
	return r;
}

/* "NAME=VALUE", and then the value that we have inherited. */
static const char *assignment(struct cell_arena *arena, const char *name, const char *value,
			      const char *separator)
{
	const char *old = getenv(name) ?: "";

	return cell_arena_printf(arena, "%s=%s%s%s", name, value, *old ? separator : "", old);
}

int packages_environ(const char *root, struct cell_arena *arena,
		     const char *ret[PACKAGES_ENVIRON_SIZE], struct cell_error *err)
{
	char path[PLACE_SIZE], *libs = NULL;
	int r = list_read(root, PACKAGES_LIBS, arena, &libs, err);
	size_t n = 0;

	if (r < 0)
		return r;
	if (strchr(root, ':'))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the compiler cannot search a path with a colon: %s", root);
	ret[n++] = assignment(arena, "LDLIBS", libs, " ");
	for (const struct packages_variable *at = packages_variables; at->name; at++)
		ret[n++] = assignment(arena, at->name, place(path, root, at->folder), ":");
	while (n > 0)
		if (!ret[--n])
			return no_memory(err, "the environment");
	return 0;
}

/* A cell inherits the state and the callers of its name, so the signer must stay the same. */
static int check_signer(struct command *command, const char *manifest, const char *name)
{
	struct cell_call *call = command_call(command);
	struct core_signer known;
	const char *key = "";
	int r = core_get_signer(call, &(struct core_signer_request){ .cell = name }, &known);

	if (r < 0)
		return r == CELL_NOT_FOUND ? 0 : r;
	r = trust_signer_of(manifest, cell_arena(call), &key, &command->error);
	if (r < 0 || strcmp(key, known.key) == 0)
		return r;
	return command_fail(
		command, CELL_ALREADY_EXISTS,
		"the node has a cell '%s' from someone else; forget or remove it, "
		"or use another node (--rundir)",
		name);
}

static int make_room(struct command *command, const char *name)
{
	const struct core_forget_request in = { .cell = name };
	struct core_cell_info old;
	int r = core_forget(command_call(command), &in, &old);

	if (r == CELL_FAILED_PRECONDITION)
		return command_fail(
			command, CELL_ALREADY_EXISTS,
			"the installed '%s' runs, but this project has its own; "
			"stop it (cell retire %s), or use another node (--rundir)",
			name, name);
	return r < 0 ? r : known_stop(command, name);
}

static int manifest_load(struct command *command, const char *manifest)
{
	const struct core_load_request in = { .path = manifest };
	struct core_cell_info info;
	const char *file = basename(manifest);
	char name[CELL_NAME_MAX + 1];
	int r;

	(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(file, "."), file);
	r = check_signer(command, manifest, name);
	if (r < 0)
		return r;
	r = core_load(command_call(command), &in, &info);
	if (r != CELL_ALREADY_EXISTS)
		return r;
	r = make_room(command, name);
	return r < 0 ? r : core_load(command_call(command), &in, &info);
}

int packages_load(struct command *command, const char *root)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	char *manifests = NULL;
	int r;

	cell_arena_init(&arena, 0);
	r = list_read(root, PACKAGES_CELLS, &arena, &manifests, &command->error);
	while (r == 0 && manifests && *manifests)
		r = manifest_load(command, strsep(&manifests, "\n"));
	return r;
}
