/* cell new: the files of a new cell. */
#include "node/probe.h"
#include "scaffold/here.h"
#include "scaffold/scaffold.h"
#include "scaffold/template.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/facts.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Only Cell's own source tree has this file. */
#define TREE_CELLS "cells/README.md"

struct options {
	bool is_app;
	bool is_web;
	bool is_react;
	bool is_provider;
	bool is_in_tree;
	bool is_here;
	const char *language;
};

static const struct opts_option options[] = {
	{ 'l', "language", OPTS_TEXT, offsetof(struct options, language), "LANGUAGE",
	  .choices = "c|python|go|typescript|rust|java",
	  .help = "the language of its handlers (c)" },
	{ 'a', "app", OPTS_FLAG, offsetof(struct options, is_app),
	  .help = "a project of C with attributes, with a client: for cell build" },
	{ 'w', "web", OPTS_FLAG, offsetof(struct options, is_web),
	  .help = "a web application in C: a table, guarded routes, a page and a test" },
	{ 0, "react", OPTS_FLAG, offsetof(struct options, is_react),
	  .help = "with --web: React and Tailwind, sign-up, photos and a chat" },
	{ 'p', "provider", OPTS_FLAG, offsetof(struct options, is_provider),
	  .help = "a cell that provides macros, instead of one that serves methods" },
	{ 0, "here", OPTS_FLAG, offsetof(struct options, is_here),
	  .help = "only a manifest, for the project in the current folder" },
	{ 0, "in-tree", OPTS_FLAG, offsetof(struct options, is_in_tree),
	  .help = "a cell of Cell's own source tree, which is the current folder" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "NAME",
	  .help = "the cell's name: a small letter, then small letters, digits and -",
	  .is_optional = true },
	{ "DIR", .help = "the folder to make (./NAME)", .words = OPTS_FOLDER,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell new --web notes && cd notes && cell dev", "a web application, running" },
	{ "cell new hello && cd hello && make", "make a cell and build it" },
	{ "cell run .", "then run it" },
	{ "cell new --language python hello", "a cell in Python" },
	{ "cell new --app shop && cd shop && cell build", "attributes instead of a schema" },
	{ "cell new --here", "a manifest for your Django, FastAPI, Flask, Go or Node" },
	{ "cell new --provider shapes", "a cell that provides macros, [[shapes::slow]]" },
	{ "cell new --in-tree hello && make lists && cell hello",
	  "add a cell to Cell's source tree" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell new",
	.summary = "make the folder of a new cell",
	.text = "Writes a schema, its handlers, a manifest, a Makefile and a test; for a provider "
		"its macros instead. They build and run as they are.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

/* Editors open the project in this image. It has only the tools for C. */
static const struct scaffold_file dev_container = {
	.path = ".devcontainer/devcontainer.json",
	.text = "// `make oci` in Cell's source tree builds this image; see cell-container(7).\n"
		"{\n"
		"\t\"name\": \"@NAME@\",\n"
		"\t\"image\": \"localhost/cell-dev\",\n"
		"\t\"remoteUser\": \"dev\",\n"
		"\t\"init\": true,\n"
		"\t// cell-sandbox(1) says what this mode does not protect.\n"
		"\t\"containerEnv\": { \"CELL_SANDBOX\": \"landlock\" }\n"
		"}\n",
	.mode = 0644,
};

static int file_write(struct command *command, const char *path, const char *text,
		      mode_t mode)
{
	size_t len = strlen(text);
	/* What is there is somebody's work. */
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	int r = 0;

	if (fd < 0)
		return command_fail(command, -errno, "%s: %s", path, strerror(errno));
	if (write(fd, text, len) != (ssize_t)len)
		r = command_fail(command, errno ? -errno : -ENOSPC, "writing %s: %s", path,
				 strerror(errno ? errno : ENOSPC));
	if (close(fd) < 0 && r == 0)
		r = command_fail(command, -errno, "writing %s: %s", path, strerror(errno));
	return r;
}

static int file_make(struct command *command, const struct scaffold_file *file,
		     const struct scaffold_cell *cell, const char *top, json_t *list)
{
	char *below = scaffold_fill(file->path, cell),
	     *text = scaffold_fill(file->text, cell), path[PATH_MAX];
	int r = -ENOMEM;

	if (below && text) {
		(void)snprintf(path, sizeof path, "%s%s%s", top, *top ? "/" : "", below);
		r = folder_create_above(path, 0755);
		r = r < 0 ? command_fail(command, r, "%s: %s", path, strerror(-r))
			  : file_write(command, path, text, file->mode);
		(void)json_array_append_new(list, json_string(path));
	}
	free(below);
	free(text);
	return r;
}

static int name_check(struct command *command, const struct options *o, const char *name)
{
	static const char *const web_messages[] = { "note", "draft", "note-list" };
	static const char *const react_names[] = { "blob",  "draft",      "image",
						   "line",  "mail",       "measures",
						   "photo", "photo-list", "upload",
						   "web" };

	if (o->is_react &&
	    strings_have(react_names, sizeof react_names / sizeof *react_names, name))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"the template uses a cell or message '%s'; choose another name",
			name);
	if (o->is_web && !o->is_react &&
	    strings_have(web_messages, sizeof web_messages / sizeof *web_messages, name))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is a message of the template; choose another name",
				    name);
	if (!cell_name_is_valid(name))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"'%.80s' is not a valid cell name: a small letter, then small "
			"letters, digits and '-', at most %d",
			name, CELL_NAME_MAX);
	if (scaffold_is_taken(name))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is reserved by C or by Cell; choose another name",
				    name);
	return 0;
}

/* Only a warning: the new cell may be meant to replace the shipped one. */
static void name_warn(struct command *command, const char *name)
{
	if (!facts_have(facts_shipped(name), "cell", "reserved", "name"))
		return;
	command_note(
		command,
		"warning: the name '%s' is taken by a cell that comes with Cell, so `cell run` "
		"will refuse yours; choose another name",
		name);
}

static int folder_new(struct command *command, const char *name, const char *dir)
{
	if (strlen(dir) > PATH_MAX - 128)
		return command_fail(command, -ENAMETOOLONG, "'%.60s…' is too long", dir);
	if (mkdir(dir, 0755) == 0)
		return 0;
	return errno == EEXIST
		       ? command_fail(command, CELL_ALREADY_EXISTS,
				      "%s exists already; choose another folder: cell new "
				      "%s DIR",
				      dir, name)
		       : command_fail(command, -errno, "%s: %s", dir, strerror(errno));
}

/* PATH may have wildcards. */
static int tree_path_check(struct command *command, const struct scaffold_cell *cell,
			   const char *path)
{
	char *filled = scaffold_fill(path, cell);
	int err = filled ? 0 : -ENOMEM;
	glob_t found = { 0 };

	if (filled && glob(filled, 0, NULL, &found) == 0)
		err = command_fail(command, CELL_ALREADY_EXISTS,
				   "%s exists already; choose another name",
				   found.gl_pathv[0]);
	globfree(&found);
	free(filled);
	return err;
}

/* A command, a page, a contract or a part of the kernel may have the name, too. */
static int tree_check(struct command *command, bool is_provider,
		      const struct scaffold_cell *cell)
{
	int err;

	if (access(TREE_CELLS, F_OK) < 0)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "this folder is not Cell's source tree: it has no %s",
				    TREE_CELLS);
	err = tree_path_check(command, cell, "cells/@NAME@");
	err = err ? err : tree_path_check(command, cell, "core/*/@NAME@");
	for (size_t i = 0; !err && i < scaffold_tree_base.n_files; i++)
		err = tree_path_check(command, cell, scaffold_tree_base.files[i].path);
	if (!err && is_provider)
		err = tree_path_check(command, cell, "core/include/cell/@NAME@.h");
	if (!err && is_provider)
		err = tree_path_check(command, cell, "man/@ID@-macros.7");
	return err;
}

/* Where lines break depends on how long the name is. */
static void tree_format(const struct command *command, const char *name)
{
	const char *const argv[] = {
		"sh", "-c", "clang-format -i $(find cells/$0 tests/unit/$0 -name '*.[ch]')",
		name, NULL,
	};
	char said[PROBE_MAX_BYTES];

	if (probe(argv, said) != 0)
		command_note(command, "its C files are not formatted: %s",
			     probe_first_line(said));
}

/* The page has no sign-up, so the first user comes from the command line. */
static void web_report(struct command *command, const char *folder)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	command_note(
		command,
		"made %s. Next:\n"
		"    cd %s\n"
		"    cell up\n"
		"    cell auth add ada    # asks for a new password\n"
		"    cell dev             # open the address that it prints, and log in as ada",
		folder, shell_word(&arena, folder) ?: folder);
}

static void react_report(struct command *command, const char *folder)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	command_note(
		command,
		"made %s. Next:\n"
		"    cd %s\n"
		"    npm install\n"
		"    cell up\n"
		"    cell auth signup on\n"
		"    cell dev    # open the address that it prints, and sign up\n"
		"`cell mail show` prints the mailed link. README.md lists what must be installed.",
		folder, shell_word(&arena, folder) ?: folder);
}

static int report(struct command *command, const struct options *o, const char *name,
		  const char *folder, json_t *files)
{
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:s, s:O}", "cell", name,
						       "folder", folder, "files", files));
	if (o->is_in_tree)
		command_note(command, "made %s (next: make lists && make test T=%s)", folder,
			     name);
	else if (o->is_react)
		react_report(command, folder);
	else if (o->is_web)
		web_report(command, folder);
	else
		command_note(command, "made %s (next: cd %s && %s)", folder, folder,
			     o->is_app ? "cell build" : "make && cell run .");
	return 0;
}

static bool is_hosted(const struct options *o)
{
	return o->language && strcmp(o->language, "c") != 0;
}

static int make(struct command *command, const struct options *o,
		const struct scaffold *scaffold, const char *name, const char *dir)
{
	const bool is_in_tree = o->is_in_tree;
	time_t now = time(NULL);
	char today[32];
	const struct scaffold_cell cell = { .name = name,
					    .in = is_in_tree ? "cell." : "",
					    .today = today };
	json_t *files = json_array();
	int err = name_check(command, o, name);

	(void)strftime(today, sizeof today, "%B %-d, %Y", localtime(&now));
	if (!err)
		err = is_in_tree ? tree_check(command, o->is_provider, &cell)
				 : folder_new(command, name, dir);
	for (const struct scaffold *part = scaffold; part; part = part->base)
		for (size_t i = 0; !err && i < part->n_files; i++)
			err = file_make(command, &part->files[i], &cell,
					is_in_tree ? "" : dir, files);
	if (!err && !is_in_tree && !is_hosted(o))
		err = file_make(command, &dev_container, &cell, dir, files);
	if (!err && is_in_tree)
		tree_format(command, name);
	if (!err)
		err = report(command, o, name, dir, files);
	if (!err)
		name_warn(command, name);
	json_decref(files);
	return err;
}

/* The current folder's name, as a cell may have it. */
static void name_of_folder(char out[static CELL_NAME_MAX + 1])
{
	char folder[PATH_MAX];

	(void)snprintf(out, CELL_NAME_MAX + 1, "%.*s", CELL_NAME_MAX,
		       getcwd(folder, sizeof folder) ? base_name(folder) : "");
	for (char *at = out; *at; at++)
		*at = isalnum((unsigned char)*at) ? (char)tolower((unsigned char)*at) : '-';
}

static int make_here(struct command *command, const char *name, struct cell_arena *arena)
{
	char own[CELL_NAME_MAX + 1], path[sizeof own + sizeof ".cell"];
	struct here here;
	int err;

	name_of_folder(own);
	if (!name)
		name = own;
	if (!cell_name_is_valid(name))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%.80s' is not a valid cell name; give one, as in: cell "
				    "new --here shop",
				    name);
	(void)snprintf(path, sizeof path, "%s.cell", name);
	err = here_find(&here, name, arena, &command->error)
		      ?: file_write(command, path, here.manifest, 0644);
	if (err)
		return err;
	name_warn(command, name);
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:s, s:[s]}", "cell", name,
						       "folder", ".", "files", path));
	command_note(command, "made %s, for %s. Next:\n%s    cell deploy .", path, here.kind,
		     here.advice);
	return 0;
}

/* The files that the options ask for. Those that are read from a template live in ARENA. */
static int scaffold_choose(struct scaffold *ret, const struct options *o,
			   struct cell_arena *arena, struct cell_error *err)
{
	if (is_hosted(o))
		return template_read(ret, o->language, o->is_provider, arena, err);
	if (o->is_web)
		return template_read_web(ret, o->is_react ? "react" : "web", arena, err);
	if (o->is_app)
		*ret = scaffold_app;
	else if (o->is_in_tree)
		*ret = o->is_provider ? scaffold_tree_provider : scaffold_tree;
	else
		*ret = o->is_provider ? scaffold_provider : scaffold_service;
	return 0;
}

/* Why the options do not go together, or NULL. */
static const char *options_check(const struct options *o, const char *dir)
{
	if (o->is_here &&
	    (dir || o->language || o->is_app || o->is_web || o->is_provider || o->is_in_tree))
		return "--here takes only a name";
	if (o->is_react && !o->is_web)
		return "--react needs --web";
	if (o->is_web && (o->is_app || o->is_provider || o->is_in_tree))
		return "--web does not go with --app, --provider or --in-tree";
	if (o->is_web && is_hosted(o))
		return "--web is for C";
	if (o->is_app && (o->is_provider || o->is_in_tree))
		return "--app does not go with --provider or --in-tree";
	if (is_hosted(o) && (o->is_app || o->is_in_tree))
		return "--app and --in-tree are for C";
	if (is_hosted(o) && o->is_provider && strcmp(o->language, "python") != 0)
		return "--provider is for C and Python";
	if (o->is_in_tree && dir)
		return "--in-tree takes no folder";
	return NULL;
}

int main(int argc, char **argv)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct options o = { 0 };
	struct scaffold scaffold = { 0 };
	struct command command;
	char in_tree[CELL_NAME_MAX + 16];
	const char *name, *dir, *mistake;
	int err;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	name = command_arg(&command, 0);
	dir = command_arg(&command, 1);
	mistake = options_check(&o, dir);
	if (mistake)
		return command_usage(&command, "%s", mistake);
	if (o.is_here)
		return command_end(&command, make_here(&command, name, &arena));
	if (!name)
		return command_usage(&command, "missing NAME");
	(void)snprintf(in_tree, sizeof in_tree, "cells/%s", name);
	if (!dir)
		dir = o.is_in_tree ? in_tree : name;
	err = scaffold_choose(&scaffold, &o, &arena, &command.error);
	if (!err)
		err = make(&command, &o, &scaffold, name, dir);
	return command_end(&command, err);
}
