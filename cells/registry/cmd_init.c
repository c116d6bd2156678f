/* cell registry init: make a folder a package. */
#include "cmd.h"

#include "base/disk.h"
#include "git/git.h"
#include "index/index.h"
#include "package/package.h"
#include "release/checklist.h"

#include <string.h>

/* "KEY = …" with the files of FOLDER that end in SUFFIX; a comment if there is none. */
static const char *files_line(const char *key, const char *folder, const char *suffix)
{
	const struct strings files = folder_matches(folder, string_concat("*", suffix));

	if (!files.n)
		return string_format("# %s = NAME%s\n", key, suffix);
	return string_format("%s = %s\n", key, strings_join(&files, " "));
}

static int write_package(const char *folder, const char *name, struct cell_error *err)
{
	const char *path = string_format("%s/" PACKAGE_FILE, folder), *text;
	struct package package;
	int r;

	if (path_exists(path))
		return cell_fail(err, CELL_ALREADY_EXISTS, "%s exists already", path);
	text = string_format("# See cell-package(5).\n"
			     "[package]\nname = %s\nversion = 0.1.0\n"
			     "# summary = What it does, in one line\n"
			     "# license = MIT\n"
			     "# keywords = words to search for\n\n"
			     "[provides]\n%s%s\n"
			     "[dependencies]\n",
			     name, files_line("cells", folder, ".cell"),
			     files_line("protos", folder, ".proto"));
	r = package_parse(text, strlen(text), PACKAGE_FILE, &package, err);
	return r < 0 ? r : path_write(path, text, strlen(text), err);
}

static int run(struct command *command, const struct options *options)
{
	const char *given = command_arg(command, 0) ?: ".", *folder, *name, *top;
	struct cell_error *err = &command->error;
	int r = folder_create(given, err);

	if (r == 0)
		r = git_address(given[0] == '/' ? given : string_format("./%s", given),
				&folder, err);
	if (r < 0)
		return r;
	name = options->name ?: strrchr(folder, '/') + 1;
	r = index_check_name(name, err);
	if (r < 0)
		return cell_wrap(err, r, "choose a name with --name");
	r = write_package(folder, name, err);
	if (r < 0)
		return r;
	command_note(command, "wrote " PACKAGE_FILE " for %s 0.1.0", name);
	if (checklist_vendor(folder))
		command_note(command, "%s", checklist_vendor(folder));

	if (git_top(folder, &top, NULL) < 0)
		return git_init(folder, false, err);
	if (strcmp(top, folder) != 0)
		command_note(
			command,
			"to publish it, give it a repository of its own (run: git init)");
	return 0;
}

static const struct opts_option options[] = {
	{ 0, "name", OPTS_TEXT, offsetof(struct options, name), "NAME",
	  .help = "the package's name (the folder's)" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "FOLDER", "it may be new (the current one)", OPTS_FOLDER, .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry init", "write cell.package for the cells in this folder" },
	{ 0 },
};

const struct registry_verb init_verb = {
	.table = { .name = "init",
		   .summary = "make a folder a package",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments },
	.run = run,
};
