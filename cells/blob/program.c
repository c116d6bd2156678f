/* Each program is an empty file, programs/NAME@DATABASE. */
#include "program.h"

#include <cell/internal/array.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <stdio.h>

CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

static bool is_valid(const struct blob_program *program)
{
	return cell_name_is_valid(program->name) &&
	       (!*program->database || table_engine_of_cell(program->database));
}

static bool is_known(const struct blob *blob, const struct blob_program *program)
{
	for (size_t i = 0; i < blob->n_programs; i++)
		if (strcmp(blob->programs[i].name, program->name) == 0 &&
		    strcmp(blob->programs[i].database, program->database) == 0)
			return true;
	return false;
}

bool programs_have(const struct blob *blob, const char *name)
{
	for (size_t i = 0; i < blob->n_programs; i++)
		if (*blob->programs[i].name &&
		    (!name || strcmp(blob->programs[i].name, name) == 0))
			return true;
	return false;
}

static int remember(struct blob *blob, struct cell_call *call,
		    const struct blob_program *program)
{
	const struct blob_program copy = {
		.name = cell_arena_strdup(&blob->arena, program->name),
		.database = cell_arena_strdup(&blob->arena, program->database),
	};
	size_t n = blob->n_programs;

	if (!copy.name || !copy.database || !array_push(&blob->arena, blob->had_table, n) ||
	    !array_push(&blob->arena, blob->programs, blob->n_programs))
		return no_memory(cell_error_slot(call), "a program");
	blob->programs[n - 1] = copy;
	blob->had_table[n - 1] = false;
	return 0;
}

int programs_load(struct blob *blob, struct cell_call *call)
{
	const char **files = NULL;
	char path[PATH_MAX];
	size_t n = 0;
	int err;

	(void)snprintf(path, sizeof path, "%s/programs", blob->state);
	err = folder_list(path, "*@*", cell_arena(call), &files, &n, cell_error_slot(call));
	for (size_t i = 0; !err && i < n; i++) {
		const int len = (int)strcspn(files[i], "@");
		char name[CELL_NAME_MAX + 1];
		const struct blob_program program = { .name = name,
						      .database = files[i] + len + 1 };

		(void)snprintf(name, sizeof name, "%.*s", len, files[i]);
		if (is_valid(&program) && !is_known(blob, &program))
			err = remember(blob, call, &program);
	}
	return err;
}

static void path_of(const struct blob *blob, const struct blob_program *program,
		    char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/programs/%s@%s", blob->state, program->name,
		       program->database);
}

static int file_create(struct cell_call *call, char *path)
{
	int r = folder_create_above(path, 0700) ?: path_put(path, "", 0, 0600, PUT_SYNC_NAME);

	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	return 0;
}

static int program_add(struct blob *blob, struct cell_call *call,
		       const struct blob_program *program)
{
	char path[PATH_MAX], deployed[PATH_MAX];

	if (!is_valid(program))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.63s' is no program, or '%.63s' is no database",
				   program->name, program->database);
	path_of(blob, program, path);
	(void)snprintf(deployed, sizeof deployed, "%s/" CELL_DEPLOYED_FILE, blob->state);
	cell_event_set(&blob->has_work);
	if (file_create(call, path) < 0 || file_create(call, deployed) < 0)
		return cell_error(call)->code;
	return remember(blob, call, program);
}

int programs_add(struct blob *blob, struct cell_call *call,
		 const struct blob_program *programs, size_t n)
{
	int err = 0;

	for (size_t i = 0; !err && i < n; i++)
		if (*programs[i].name && !is_known(blob, &programs[i]))
			err = program_add(blob, call, &programs[i]);
	return err;
}

void program_note_table(struct blob *blob, const char *name, bool is_here)
{
	for (size_t i = 0; i < blob->n_programs; i++)
		if (strcmp(blob->programs[i].name, name) == 0)
			blob->had_table[i] = is_here;
}

int program_forget(struct blob *blob, struct cell_call *call, const char *name)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < blob->n_programs; i++) {
		int err;

		if (strcmp(blob->programs[i].name, name) != 0)
			continue;
		path_of(blob, &blob->programs[i], path);
		err = path_remove(path, cell_error_slot(call));
		if (err)
			return err;
		blob->programs[i].name = "";
	}
	if (programs_have(blob, NULL))
		return 0;
	(void)snprintf(path, sizeof path, "%s/" CELL_DEPLOYED_FILE, blob->state);
	return path_remove(path, cell_error_slot(call));
}

int shared_rows(struct cell_call *call, const char *owner, struct rows *ret_rows)
{
	*ret_rows = (struct rows){ .owner = owner };
	return cell_own_table(call, &cell_blob_table, &ret_rows->table);
}

int program_rows(struct cell_call *call, struct blob_program program, struct rows *ret_rows)
{
	if (!*program.name)
		return cell_refuse(call, CELL_NOT_FOUND, "the program is forgotten");
	if (!*program.database)
		return shared_rows(call, program.name, ret_rows);
	*ret_rows = (struct rows){ .owner = "" };
	return cell_own_table_of(call, &cell_blob_table, program.database, program.name,
				 &ret_rows->table);
}
