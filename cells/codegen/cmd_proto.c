/*
 * A .proto file as a source. protoc parses a copy of the file and its imports. The copy is
 * UTF-8 with plain line ends, and making it tells --watch which files matter, even if they
 * have errors.
 */
#include "cmd.h"

#include "base/array.h"
#include "model/bundle.h"
#include "disk.h"
#include "edition/edition.h"
#include "imports.h"
#include "protoc.h"

#include <cell/internal/program.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

/* In the temporary folder. */
#define COPIES "in"
#define SET    "set"

struct stage {
	struct round *round;
	const char *folder;    /* the temporary one */
	const char **includes; /* in the order of the search */
	size_t n_includes;
	struct map paths; /* for each name, the user's path */
	struct edition_file *files;
	size_t n_files;
};

static int file_copy(struct stage *stage, const char *name, const char *path);

/* protoc knows where the well-known files are, and reports other missing imports. */
static int import_copy(struct stage *stage, const char *name)
{
	if (map_get(&stage->paths, name))
		return 0;
	for (size_t i = 0; i < stage->n_includes; i++) {
		const char *path = gen_printf("%s/%s", stage->includes[i], name);

		watch_file(stage->round, path);
		if (access(path, F_OK) == 0)
			return file_copy(stage, name, path);
	}
	return 0;
}

static int file_copy(struct stage *stage, const char *name, const char *path)
{
	struct cell_error *err = &stage->round->error;
	char *text;
	int r;

	if (!name_is_path(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' cannot name a .proto file; use ASCII letters, digits, "
				 "'_' and '-', and no '..'",
				 name);
	if (stage->paths.n == BUNDLE_FILES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%s: more than %d files are imported", path,
				 BUNDLE_FILES_MAX);
	(void)map_put(&stage->paths, name, path);
	r = disk_read_text(path, &text, err);
	if (r < 0)
		return r;
	array_add(stage->files, stage->n_files,
		  ((struct edition_file){ name, path, text, NULL }));
	for (const char *at = text, *import; r == 0 && (import = import_next(&at));)
		r = import_copy(stage, import);
	return r;
}

static int copies_write(struct stage *stage)
{
	const struct options *o = stage->round->options;
	struct cell_error *err = &stage->round->error;
	/* Existing types already have the features of their language. */
	int r = editions_lower(stage->files, stage->n_files, o->reuse.n ? "" : o->language,
			       err);

	for (size_t i = 0; r == 0 && i < stage->n_files; i++) {
		const char *name = stage->files[i].name, *text = stage->files[i].text;

		r = disk_create(gen_printf("%s/" COPIES "/%s", stage->folder, name),
				(struct blob){ (const uint8_t *)text, strlen(text) }, err);
	}
	return r;
}

/* FOLDER without links, ending in '/'; or NULL. */
static const char *folder_resolve(const char *folder)
{
	char real[PATH_MAX];

	return realpath(folder, real) ? gen_printf("%s/", real[1] ? real : "") : NULL;
}

/* PATH relative to the first of the INCLUDES that contains it; or NULL. */
static const char *name_below(const char *path, const struct opts_list *includes)
{
	const char *folder = folder_resolve(disk_folder(path));

	for (size_t i = 0; folder && i < includes->n; i++) {
		const char *root = folder_resolve(includes->items[i]);

		if (root && strncmp(folder, root, strlen(root)) == 0)
			return gen_printf("%s%s", folder + strlen(root), basename(path));
	}
	return NULL;
}

/* Set up the search for imports, and return the name of PATH in the schema. */
static const char *includes_find(struct stage *stage, const char *path)
{
	const struct opts_list *given = &stage->round->options->includes;
	const char *name = name_below(path, given);

	if (!name)
		array_add(stage->includes, stage->n_includes, disk_folder(path));
	for (size_t i = 0; i < given->n; i++)
		array_add(stage->includes, stage->n_includes, given->items[i]);
	array_add(stage->includes, stage->n_includes,
		  gen_printf("%s/../share/cell/proto", program_folder()));
	return name ? name : basename(path);
}

/* TEXT is protoc's "LINE:COLUMN: …" for the file NAME. Return it with the user's column. */
static const char *column_translate(const struct stage *stage, const char *name, char *text)
{
	char *rest;
	const size_t line = strtoul(text, &rest, 10);
	const size_t column = *rest == ':' ? strtoul(rest + 1, &rest, 10) : 0;

	for (size_t i = 0; column && i < stage->n_files; i++)
		if (strcmp(stage->files[i].name, name) == 0)
			return gen_printf("%zu:%zu%s", line,
					  edition_column(&stage->files[i], line, column),
					  rest);
	return text;
}

/* protoc's LOG with the user's paths, so that an editor can jump to each error. */
static const char *log_translate(const struct stage *stage, char *log)
{
	struct code lines = { 0 };

	while (log && *log) {
		char *rest = strsep(&log, "\n");
		const char *name = strsep(&rest, ":");
		const char *path = map_get(&stage->paths, name);

		code_line(&lines, "%s%s%s", path ? path : name, rest ? ":" : "",
			  rest ? column_translate(stage, name, rest) : "");
	}
	return code_text(&lines);
}

static int compile(struct stage *stage, const char *name, const char *path,
		   struct blob *ret_set)
{
	const char *const argv[] = { "protoc",
				     ("-I" COPIES),
				     ("-o" SET),
				     "--include_imports",
				     "--include_source_info",
				     gen_printf(COPIES "/%s", name),
				     NULL };
	struct round *round = stage->round;
	char *log;
	int r = file_copy(stage, name, path);

	if (r == 0)
		r = copies_write(stage);
	if (r < 0)
		return r;
	r = protoc_run(stage->folder, argv, &log, &round->error);
	if (r == CELL_INVALID_ARGUMENT) {
		round->diagnostics = log_translate(stage, log);
		return cell_fail(&round->error, r, "%s has errors", path);
	}
	return r < 0 ? r
		     : disk_read(gen_printf("%s/" SET, stage->folder), ret_set,
				 &round->error);
}

int source_add_proto(struct round *round, const char *path)
{
	struct stage stage = { .round = round };
	const char **name = gen_take(sizeof *name);
	struct codegen_schema schema = {
		.cell = "", .origin = path, .files = name, .n_files = 1
	};
	struct blob set = { 0 };
	int r;

	watch_file(round, path);
	*name = includes_find(&stage, path);
	r = scratch_open(&stage.folder, &round->error);
	if (r == 0)
		r = compile(&stage, *name, path, &set);
	scratch_close();
	if (r < 0)
		return r;
	schema.file_descriptor_set = set.bytes;
	schema.n_file_descriptor_set = set.len;
	array_add(round->schemas, round->n_schemas, schema);
	return 0;
}
