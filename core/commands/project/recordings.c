#include "recordings.h"

#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The program that replays a file says what is wrong with it. */
static void cells_drop(const char **cells, const char *path)
{
	json_t *file = json_load_file(path, JSON_ALLOW_NUL, NULL), *call;
	size_t i;

	json_array_foreach(json_object_get(file, "calls"), i, call) {
		const char *name = json_string_value(json_object_get(call, "cell")) ?: "";
		const char **to = cells;

		for (const char **at = cells; *at; at++)
			if (strcmp(*at, name) != 0)
				*to++ = *at;
		*to = NULL;
	}
	json_decref(file);
}

int recordings_spare(const struct recordings *it, struct project *project,
		     struct cell_error *err)
{
	const char **names;
	size_t n;
	int r = folder_list(RECORDINGS, "*.json", it->arena, &names, &n, err);

	if (r == 0 && n == 0)
		return cell_fail(err, CELL_NOT_FOUND,
				 RECORDINGS " has no recording; run: cell test --record");
	for (size_t i = 0; r == 0 && i < n; i++)
		cells_drop(project->cells,
			   must_printf(it->arena, RECORDINGS "/%s", names[i]));
	return r;
}

int recordings_begin(struct recordings *it, const char *node, struct cell_error *err)
{
	char *folder;
	int r;

	(void)unsetenv("CELL_TEST_RECORD");
	(void)unsetenv("CELL_TEST_REPLAY");
	if (!it->records && !it->replays)
		return 0;
	it->runs = must_printf(it->arena, "%s/runs", node);
	r = folder_create(it->runs, err) ?: folder_create(RECORDINGS, err);
	if (r < 0)
		return r;
	folder = realpath(RECORDINGS, NULL);
	if (!folder)
		return path_fail(err, -errno, "find", RECORDINGS);
	(void)setenv("CELL_TEST_RUNS", it->runs, 1);
	(void)setenv(it->records ? "CELL_TEST_RECORD" : "CELL_TEST_REPLAY", folder, 1);
	free(folder);
	return 0;
}

/* Put what the programs have recorded beside their node into the project. */
static int runs_keep(const struct recordings *it, size_t *ret_n, struct cell_error *err)
{
	const char **names;
	size_t n = 0, len;
	char *text;
	int r = folder_list(it->runs, "*.json", it->arena, &names, &n, err);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *to = must_printf(it->arena, RECORDINGS "/%s", names[i]);

		r = path_read(must_printf(it->arena, "%s/%s", it->runs, names[i]), INT32_MAX,
			      it->arena, &text, &len, err);
		if (r == 0 && it->replays)
			*ret_n += path_exists(to);
		else if (r == 0 && len == 0) /* that run made no call */
			(void)unlink(to);
		else if (r == 0 && (r = path_write(to, text, len, err)) == 0)
			++*ret_n;
	}
	return r;
}

/* The user may keep other files in that folder. */
static bool is_recording(const char *path)
{
	json_t *file = json_load_file(path, JSON_ALLOW_NUL, NULL);
	const bool is = json_object_get(file, "version") && json_object_get(file, "calls");

	json_decref(file);
	return is;
}

int recordings_end(const struct recordings *it, bool are_all, struct command *command)
{
	const char **names;
	size_t n = 0, n_used = 0;
	int r;

	if (!it->runs)
		return 0;
	r = runs_keep(it, &n_used, &command->error)
		    ?: folder_list(RECORDINGS, "*.json", it->arena, &names, &n,
				   &command->error);
	if (r < 0)
		return r;
	if (n_used == 0)
		return command_fail(
			command, CELL_UNKNOWN,
			"no call was %s; a C test needs [[test::program]]; or a mock, "
			"and must call another cell itself",
			it->records ? "recorded" : "replayed");
	for (size_t i = 0; are_all && i < n; i++) {
		const char *path = must_printf(it->arena, RECORDINGS "/%s", names[i]);

		if (path_exists(must_printf(it->arena, "%s/%s", it->runs, names[i])) ||
		    !is_recording(path))
			continue;
		if (it->replays)
			return command_fail(command, CELL_UNKNOWN,
					    "no program replayed %s; run: cell test --record",
					    path);
		if (unlink(path) == 0)
			command_note(command, "removed %s: no program made it", path);
	}
	if (it->records)
		command_note(command, "%zu recording%s in " RECORDINGS, n_used,
			     n_used == 1 ? "" : "s");
	return 0;
}
