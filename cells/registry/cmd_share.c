/* cell registry share: let the node serve your indexes, and the sources of some packages. */
#include "cmd_workspace.h"

#include "package/shared.h"
#include "release/files.h"

#define SHARE_MS (10 * 60 * 1000)

/* Add the verified releases that ARGUMENT needs to PINS. */
static int collect(struct workspace *workspace, const char *argument, const char *index,
		   struct lock *pins)
{
	struct pin *pin;
	int r = target_select(workspace, argument, index, &pin);

	if (r == 0)
		r = workspace_fetch(workspace);
	for (size_t i = 0; r == 0 && i < workspace->lock.n; i++)
		if (!lock_find_same(pins, workspace->lock.pins[i]))
			array_add(pins->pins, pins->n, workspace->lock.pins[i]);
	return r;
}

/* If the stream has ended, closing it says why. */
static int send_item(struct command *command, struct registry_share_stream *stream,
		     const struct registry_shared *item, const char *what)
{
	if (registry_shared_type.bound(item) > SHARED_MAX_BYTES)
		return command_fail(command, CELL_RESOURCE_EXHAUSTED,
				    "%s: too large to share; the limit is %zu MiB", what,
				    SHARED_MAX_BYTES >> 20);
	(void)registry_share_send(stream, item);
	return 0;
}

/* After a failure the stream is never closed, so the node keeps what it had. */
static int send_all(struct command *command, const struct indexes *indexes,
		    const struct lock *pins)
{
	struct registry_share_stream stream =
		registry_share_open(cell_within_ms(command_call(command), SHARE_MS));
	const struct registry_indexes shared = shared_of_indexes(indexes);
	int r = send_item(command, &stream, &(struct registry_shared){ .indexes = &shared },
			  "the indexes");

	for (size_t i = 0; r == 0 && i < pins->n; i++) {
		struct registry_source source;
		struct tree tree;

		r = files_read_folder(pins->pins[i]->folder, &tree, &command->error);
		if (r < 0)
			return r;
		source = shared_of_source(pins->pins[i]->tag.text, &tree);
		r = send_item(command, &stream,
			      &(struct registry_shared){ .source = &source },
			      pin_label(pins->pins[i]));
	}
	return r < 0 ? r : registry_share_close(&stream);
}

static int run(struct command *command, const struct options *options)
{
	struct workspace workspace = { .command = command,
				       .is_offline = options->is_offline };
	struct lock pins = { 0 };
	int r = 0;

	if (options->undoes && command->opts.n_args)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--undo takes no package");
	if (!options->undoes)
		r = indexes_open_named(&workspace.indexes, options->index,
				       options->is_offline ? INDEX_OFFLINE : INDEX_FRESH,
				       &command->error);
	for (size_t i = 0; r == 0 && i < command->opts.n_args; i++)
		r = collect(&workspace, command_arg(command, i), options->index, &pins);
	if (r == 0)
		r = send_all(command, &workspace.indexes, &pins);
	for (size_t i = 0; r == 0 && i < workspace.indexes.n; i++)
		command_note(command, "the node shares the index %s",
			     workspace.indexes.items[i].name);
	for (size_t i = 0; r == 0 && i < pins.n; i++)
		command_note(command, "the node shares %s", pin_label(pins.pins[i]));
	if (r == 0 && options->undoes)
		command_note(command, "the node shares nothing");
	return r;
}

static const struct opts_option options[] = {
	OPTION_ONLY_INDEX,
	OPTION_OFFLINE,
	{ 0, "undo", OPTS_FLAG, offsetof(struct options, undoes), .help = "share nothing" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "NAME or NAME@VERSION", .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry share", "your indexes" },
	{ "cell registry share weather", "also this package, and those that it needs" },
	{ 0 },
};

const struct registry_verb share_verb = {
	.table = { .name = "share",
		   .summary = "let your node serve indexes and packages to the mesh",
		   .text = "It replaces all that the node has shared before.",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments },
	.run = run,
};
