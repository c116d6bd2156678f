#include "project.h"

#include "../macros.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>
#include <sodium.h>

#define RECORD_MAX_BYTES (1 << 20)

void function_say(const struct project *project, const struct function *function,
		  unsigned line, const char *severity, const char *text)
{
	const char *whole =
		command_text(project->command, "%s:%u: %s: %s: %s", function->file, line,
			     severity, function->name, text);
	size_t size = OUT_PLAIN_SIZE(strlen(whole));

	/* Also for a pipe: a build's log ends on a terminal. */
	out_print(&project->command->err, OUT_PLAIN, "%s\n",
		  out_plain(command_alloc(project->command, size), size, whole));
}

const char *function_test_path(const struct project *project, const struct function *function)
{
	struct strbuf file = strbuf_new(project->arena);

	url_escape(&file, function->file, "");
	return command_text(project->command, RECORDS "/%s.%s.test", file.text,
			    function->name);
}

/* ---- records ---- */

json_t *record_read(const struct project *project, const char *path)
{
	json_auto_t *record = NULL;
	size_t len;
	char *text;

	if (path_read_text(path, RECORD_MAX_BYTES, project->arena, &text, &len, NULL) < 0)
		return NULL;
	record = json_loadb(text, len, 0, NULL);
	return show_number(record, "format") == RECORD_FORMAT ? json_incref(record) : NULL;
}

const char *project_hash(const struct project *project, const char *text)
{
	uint8_t hash[crypto_generichash_BYTES];
	char hex[2 * sizeof hash + 1];

	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)text, strlen(text), NULL,
				 0);
	return command_text(project->command, "%.16s",
			    sodium_bin2hex(hex, sizeof hex, hash, sizeof hash));
}

static void record_load(const struct project *project, struct function *function)
{
	const char *text =
		command_text(project->command, "%s\n%s", function->file, function->text);

	function->path = command_text(project->command, RECORDS "/%s-%s.json", function->name,
				      project_hash(project, text));
	function->record = record_read(project, function->path);
	function->is_reviewed = function->record != NULL;
	if (!function->record)
		function->record = json_pack("{si ss ss}", "format", RECORD_FORMAT, "file",
					     function->file, "function", function->name);
}

/* A clone could make the folder a link to the user's files. */
static int records_create(struct project *project)
{
	struct stat status;

	if (lstat(RECORDS, &status) == 0 && !S_ISDIR(status.st_mode))
		return command_fail(project->command, CELL_FAILED_PRECONDITION,
				    RECORDS " must be a folder, and not a link; remove it");
	return folder_create(RECORDS, &project->command->error);
}

int project_write(struct project *project, const char *path, const char *text)
{
	int r = records_create(project);

	if (r < 0)
		return r;
	r = path_put(path, text, strlen(text), 0666, 0);
	return r < 0 ? path_fail(&project->command->error, r, "write", path) : 0;
}

int record_write(struct project *project, const char *path, const json_t *record)
{
	char *text = json_dumps(record, JSON_INDENT(2) | JSON_SORT_KEYS | JSON_ENSURE_ASCII);
	int r;

	if (!text)
		return no_memory(&project->command->error, "a record");
	r = project_write(project, path, command_text(project->command, "%s\n", text));
	free(text);
	return r;
}

int record_save(struct project *project, struct function *function)
{
	const int r = record_write(project, function->path, function->record);

	function->is_reviewed = r == 0;
	return r;
}

static int records_list(struct project *project, const char ***ret_paths, size_t *ret_n)
{
	int r = folder_list(RECORDS, "*.json", project->arena, ret_paths, ret_n,
			    &project->command->error);

	for (size_t i = 0; r == 0 && i < *ret_n; i++)
		(*ret_paths)[i] =
			command_text(project->command, RECORDS "/%s", (*ret_paths)[i]);
	return r;
}

int records_prune(struct project *project)
{
	const char **paths;
	size_t n;
	int r = records_create(project) ?: records_list(project, &paths, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		bool is_used = false;

		for (size_t k = 0; k < project->n_functions; k++)
			is_used |= strcmp(project->functions[k].path, paths[i]) == 0;
		if (!is_used)
			r = path_remove(paths[i], &project->command->error);
	}
	return r;
}

/* ---- functions ---- */

/* Find or add one. NULL unless FILE has exactly one marked definition of NAME. */
static struct function *function_get(struct project *project, const char *file,
				     const char *name)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct command *command = project->command;
	struct function *function;
	struct span span;
	size_t len;
	char *text;

	for (size_t i = 0; i < project->n_functions; i++) {
		function = &project->functions[i];
		if (strcmp(function->file, file) == 0 && strcmp(function->name, name) == 0)
			return function;
	}
	if (path_read_text(file, FILE_MAX_BYTES, &scratch, &text, &len, NULL) < 0 ||
	    locate_function(text, name, &span) != 1)
		return NULL;
	function = array_push(project->arena, project->functions, project->n_functions);
	if (!function)
		return NULL;
	*function = (struct function){
		.name = command_text(command, "%s", name),
		.file = command_text(command, "%s", file),
		.text = command_text(command, "%.*s", (int)(span.end - span.start),
				     text + span.start),
		.span = span,
		.is_chosen = true,
	};
	record_load(project, function);
	return function;
}

/* MARK is in the last unit. */
static void mark_take(struct project *project, const json_t *mark)
{
	const struct unit *unit = &project->units[project->n_units - 1];
	const char *name = show_text(mark, "function");
	struct function *function = NULL;

	for (size_t i = 0; !function && i < unit->n_files; i++)
		function = function_get(project, unit->files[i], name);
	if (!function) {
		out_print(
			&project->command->err, OUT_PLAIN,
			"%s: warning: %s: ai::%s needs exactly one marked definition in the "
			"project's files, outside of macros\n",
			unit->files[0], name, show_text(mark, "macro"));
		project->n_lost++;
		return;
	}
	function->unit = project->n_units - 1;
	function->wants_review |= strcmp(show_text(mark, "macro"), "review") == 0;
	if (!function->inputs)
		function->inputs = json_incref(json_object_get(mark, "inputs"));
}

/* The first rule of the object's dependency file lists the files. */
static int unit_add(struct project *project, const char *object)
{
	struct cell_error *err = &project->command->error;
	const char *path = command_text(project->command, "%.*s.d",
					(int)len_before(object, ".o"), object);
	struct unit *unit = array_push(project->arena, project->units, project->n_units);
	size_t len;
	char *rest;
	int r = path_read(path, FILE_MAX_BYTES, project->arena, &rest, &len, err);

	if (r < 0)
		return cell_wrap(err, r, "compile %s with -MMD", object);
	if (!unit)
		return no_memory(err, "a source");
	unit->files =
		(const char **)command_alloc(project->command, len * sizeof *unit->files);
	(void)strsep(&rest, ":");
	while (rest) {
		const char *word = strsep(&rest, " \\\n");

		if (len_before(word, ":"))
			break;
		if (*word &&
		    (!unit->n_files || (*word != '/' && !starts_with(word, ".cell/"))))
			unit->files[unit->n_files++] = text_after(word, "./") ?: word;
	}
	if (!unit->n_files)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s names no source", path);
	return 0;
}

static int function_compare(const void *left, const void *right)
{
	const struct function *a = left, *b = right;

	return strcmp(a->file, b->file) ?: (int)a->span.first - (int)b->span.first;
}

int project_add_object(struct project *project, const char *object, bool only_marked)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const size_t prefix_len = strlen(MARK_PREFIX);
	char *bytes, *at;
	size_t len;
	int r = path_read(object, FILE_MAX_BYTES, &scratch, &bytes, &len,
			  &project->command->error);

	if (r == 0 && only_marked && !memmem(bytes, len, MARK_PREFIX, prefix_len))
		return 0;
	if (r == 0)
		r = unit_add(project, object);
	if (r < 0)
		return r;
	at = bytes;
	while ((at = memmem(at, len - (size_t)(at - bytes), MARK_PREFIX, prefix_len))) {
		json_auto_t *mark = json_loads(at + prefix_len, 0, NULL);

		if (mark)
			mark_take(project, mark);
		at += prefix_len;
	}
	if (project->n_functions)
		qsort(project->functions, project->n_functions, sizeof *project->functions,
		      function_compare);
	return 0;
}

int project_add_recorded(struct project *project)
{
	const char **paths;
	size_t n;
	int r = records_list(project, &paths, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		json_auto_t *record = record_read(project, paths[i]);

		if (record)
			(void)function_get(project, show_text(record, "file"),
					   show_text(record, "function"));
		else
			command_note(project->command,
				     "%s cannot be read; `cell ai review` replaces it",
				     paths[i]);
	}
	return r;
}

int project_choose(struct project *project)
{
	const struct opts *opts = &project->command->opts;

	for (size_t k = 0; k < project->n_functions; k++)
		project->functions[k].is_chosen = opts->n_args == 0;
	for (size_t i = 0; i < opts->n_args; i++) {
		bool is_known = false;

		for (size_t k = 0; k < project->n_functions; k++)
			if (strcmp(project->functions[k].name, opts->args[i]) == 0)
				is_known = project->functions[k].is_chosen = true;
		if (!is_known)
			return command_fail(
				project->command, CELL_NOT_FOUND,
				"no function '%s'; mark it with [[ai::review]] or [[ai::test]], "
				"and run `cell ai review`",
				opts->args[i]);
	}
	return 0;
}

void project_deinit(struct project *project)
{
	for (size_t i = 0; i < project->n_functions; i++) {
		json_decref(project->functions[i].inputs);
		json_decref(project->functions[i].record);
	}
}
