/* cell registry index: show and change the list of indexes. */
#include "cmd.h"

#include "base/disk.h"
#include "git/address.h"
#include "git/git.h"
#include "index/config.h"
#include "index/mirror.h"

#include <string.h>

static int create(const char *folder, struct cell_error *err)
{
	struct strings names;
	int r;

	if (!address_is_path(folder))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"--create takes a folder; on a server, create an empty git repository");
	r = folder_names(folder, &names, err);
	if (r == 0 && names.n && !strings_has(&names, "HEAD"))
		r = cell_fail(err, CELL_ALREADY_EXISTS, "%s is not empty", folder);
	return r < 0 ? r : git_init(folder, true, err);
}

static int add(struct command *command, const char *name, const char *address,
	       const struct options *options)
{
	struct cell_error *err = &command->error;
	struct index index = { .name = name };
	int r = index_check_name(name, err);

	if (r == 0 && options->creates)
		r = create(address, err);
	if (r == 0)
		r = git_address(address, &index.address, err);
	if (r == 0 && options->forgets)
		r = mirror_remove(index.address, true, err);
	if (r == 0)
		r = index_open(&index, INDEX_FRESH, err);
	if (r == 0)
		r = indexes_add(&index, err);
	if (r == 0)
		command_note(command, "using the index '%s' at %s", name, index.address);
	return r;
}

/* The last hash of the log as we saw it, for comparing with other users; or NULL. */
static const char *head_of(struct index *index)
{
	return index_open(index, INDEX_OFFLINE, NULL) == 0 && index->snapshot->hash[0]
		       ? index->snapshot->hash
		       : NULL;
}

static json_t *list_json(const struct indexes *indexes)
{
	json_t *array = json_array();

	for (size_t i = 0; i < indexes->n; i++) {
		struct index *index = &indexes->items[i];

		(void)json_array_append_new(array,
					    json_pack("{s:s, s:s, s:s?}", "name", index->name,
						      "address", index->address, "head",
						      head_of(index)));
	}
	return array;
}

static void list_print(const struct indexes *indexes, const struct out *out)
{
	static const struct out_column columns[] = {
		{ .title = "NAME" },
		{ .title = "ADDRESS" },
		{ "HEAD", .may_shrink = true },
		{ 0 },
	};
	struct out_table *table = out_table_new(columns);

	for (size_t i = 0; i < indexes->n; i++) {
		out_cell(table, OUT_PLAIN, "%s", indexes->items[i].name);
		out_cell(table, OUT_PLAIN, "%s", indexes->items[i].address);
		out_cell(table, OUT_DIM, "%s", head_of(&indexes->items[i]) ?: "");
	}
	out_table_print(table, out);
	out_table_free(table);
}

static int show(struct command *command)
{
	struct indexes indexes;
	int r = indexes_read(&indexes, &command->error);

	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, list_json(&indexes));
	if (!indexes.n)
		command_note(command, "you have no index yet");
	list_print(&indexes, &command->out);
	return 0;
}

static int drop(struct command *command, const char *name)
{
	struct index index;
	int r = indexes_remove(name, &index, &command->error);

	if (r < 0)
		return r;
	command_note(command, "no longer using the index '%s'", name);
	return mirror_remove(index.address, false, &command->error);
}

static int run(struct command *command, const struct options *options)
{
	const char *action = command_arg(command, 0);
	const char *name = command_arg(command, 1), *address = command_arg(command, 2);

	if (!strcmp(action, "add") && address)
		return add(command, name, address, options);
	if (options->creates || options->forgets)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--create and --forget go with `add NAME ADDRESS`");
	if (!strcmp(action, "list") && !name)
		return show(command);
	if (!strcmp(action, "remove") && name && !address)
		return drop(command, name);
	return command_fail(command, CELL_INVALID_ARGUMENT,
			    "expected `add NAME ADDRESS`, `list` or `remove NAME`");
}

static const struct opts_option options[] = {
	{ 0, "create", OPTS_FLAG, offsetof(struct options, creates),
	  .help = "make a new, empty index in the folder" },
	{ 0, "forget", OPTS_FLAG, offsetof(struct options, forgets),
	  .help = "accept a log that differs from the one you saw there" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "ACTION", "add, list or remove", .choices = "add|list|remove" },
	{ "NAME", "your name for the index", .is_optional = true },
	{ "ADDRESS", "a folder, or a file://, ssh:// or https:// address", OPTS_FOLDER,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry index add work /srv/index", "fetch it, verify it, use it" },
	{ "cell registry index add --create my index", "start one in a new folder" },
	{ 0 },
};

const struct registry_verb index_verb = {
	.table = { .name = "index",
		   .summary = "choose the indexes that list packages",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
