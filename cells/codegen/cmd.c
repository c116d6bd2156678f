/* cell generate: writes clients and servers from schemas. See cell-generate(1). */
#include "cmd.h"

#include "base/array.h"
#include "disk.h"
#include "languages.h"
#include "protoc.h"

#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>
#include <cell/internal/place.h>
#include <cell/internal/text.h>

/* main() fills in the choices of the first one. */
static struct opts_option options[] = {
	{ 'l', "language", OPTS_TEXT, offsetof(struct options, language), .value = "NAME",
	  .help = "c, go, java, python, rust or typescript" },
	{ 'o', "output", OPTS_TEXT, offsetof(struct options, output), .value = "PATH",
	  .help = "the file to write; a folder for C, Go and Java", .words = OPTS_FILE },
	{ 'p', "package", OPTS_TEXT, offsetof(struct options, package), .value = "NAME",
	  .help = "the Go or Java package (from the schema)" },
	{ 'I', "include", OPTS_LIST, offsetof(struct options, includes), .value = "DIR",
	  .help = "look for imports here; may be repeated", .words = OPTS_FOLDER },
	{ 0, "cell", OPTS_TEXT, offsetof(struct options, cell), .value = "NAME",
	  .help = "the cell that clients call (from the source)", .words = OPTS_CELL },
	{ 0, "reuse", OPTS_LIST, offsetof(struct options, reuse), .value = "FILE[=PATH]",
	  .help = "with go: use this file's existing .pb.go types" },
	{ 0, "browser", OPTS_FLAG, offsetof(struct options, browser),
	  .help = "with typescript: a client for a page, which calls the routes" },
	{ 0, "check", OPTS_FLAG, offsetof(struct options, check),
	  .help = "write nothing; fail if the output is out of date" },
	{ 'w', "watch", OPTS_FLAG, offsetof(struct options, watch),
	  .help = "generate again whenever a source changes" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "SOURCE", .help = "CELL, CELL@NODE, a .proto file or a lock", .words = OPTS_CELL,
	  .repeats = true, .may_be_path = true, .offers_files = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell generate greeter -l python -o greeter.py", "from a cell" },
	{ "cell generate shop.proto -l go -o shop", "needs no node" },
	{ "cell generate shop.proto -l go -o shop --check", "for CI" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell generate",
	.summary = "write a client and a server interface for a cell",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

void source_add_report(struct round *round, const struct ops_schema_report *report,
		       const char *cell, const char *origin)
{
	const struct codegen_schema schema = {
		.file_descriptor_set = report->file_descriptor_set,
		.n_file_descriptor_set = report->n_file_descriptor_set,
		.services = report->services,
		.n_services = report->n_services,
		.cell = cell,
		.origin = origin,
	};

	array_add(round->schemas, round->n_schemas, schema);
}

static int source_add_cell(struct round *round, const char *name)
{
	struct cell_call *call = command_call(round->command);
	const struct place place = place_of(name);
	struct ops_schema_report report;
	int r;

	watch_cell(round, name);
	r = ops_schema(cell_to(call, name, 0), &report);
	if (r < 0) {
		round->error = *cell_error(call);
		if (r == CELL_NOT_FOUND && place.node &&
		    place_check_node(call, place.node) < 0)
			round->error = *cell_error(call);
		return r;
	}
	source_add_report(round, &report, gen_printf("%s", place.cell),
			  gen_printf("cell '%s'", name));
	return 0;
}

static int source_add(struct round *round, const char *source)
{
	const char *dot = strrchr(source, '.'), *suffix = name_lower(dot ? dot : "");

	if (strcmp(suffix, ".proto") == 0)
		return source_add_proto(round, source);
	if (strcmp(suffix, ".lock") == 0)
		return source_add_lock(round, source);
	if (name_is_cell(gen_printf("%.*s", (int)strcspn(source, "@"), source)))
		return source_add_cell(round, source);
	return cell_fail(&round->error, CELL_INVALID_ARGUMENT,
			 "'%s' is not a cell name, a .proto file or a .lock file", source);
}

static int round_run(struct round *round)
{
	const struct options *o = round->options;
	struct codegen_request request = { .language = o->language, .package = o->package };
	struct codegen_output output;
	const char *first = command_arg(round->command, 0);
	int r = 0;

	if (o->browser && len_before(first, ".json") && !command_arg(round->command, 1))
		return browser_update_from(round, first);
	for (size_t i = 0; r == 0 && command_arg(round->command, i); i++)
		r = source_add(round, command_arg(round->command, i));
	if (r < 0)
		return r;
	if (o->browser)
		return browser_update(round);
	for (size_t i = 0; o->cell && i < round->n_schemas; i++)
		round->schemas[i].cell = o->cell;
	request.reuse = o->reuse.items;
	request.n_reuse = o->reuse.n;
	request.schemas = round->schemas;
	request.n_schemas = round->n_schemas;
	r = generate(&request, protoc_stock, &output, &round->error);
	return r < 0 ? r : output_update(round, &output);
}

/* A watch retries, and reports each error once. */
static void round_report(const struct round *round, int result)
{
	uint64_t hash =
		result < 0 ? hash_text(hash_text(0, round->diagnostics), round->error.text)
			   : 0;
	const struct command *command = round->command;

	if (round->watch && round->watch->reported == hash)
		return;
	out_print(&command->err, OUT_PLAIN, "%s", round->diagnostics);
	if (!round->watch)
		return;
	round->watch->reported = hash;
	if (result < 0)
		out_print(&command->err, OUT_PLAIN, "%s: %s\n", command->name,
			  round->error.text);
	else
		command_note(command, "%s is up to date", round->options->output);
}

static int on_round(void *userdata)
{
	int r = round_run(userdata);

	if (r != CELL_RESOURCE_EXHAUSTED)
		round_report(userdata, r);
	return r;
}

static int generate_once(struct command *command, const struct options *o,
			 struct watch *watch)
{
	struct round round = { command, o, watch, .diagnostics = "" };
	struct cell_arena_mark mark = cell_mark(command_call(command));
	int r = generate_run(on_round, &round, &round.error);

	scratch_close();
	cell_rewind(command->call, mark);
	/* A round that runs out of memory cannot report that itself. */
	if (r == CELL_RESOURCE_EXHAUSTED)
		round_report(&round, r);
	return r < 0 ? command_fail(command, r, "%s", round.error.text) : 0;
}

int main(int argc, char **argv)
{
	struct options o = { .package = "" };
	struct watch watch = { 0 };
	struct command command;

	options[0].choices = language_choices();
	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	if (!o.language)
		return command_usage(&command, "--language is missing: %s",
				     language_choices());
	if (!o.output || !*o.output)
		return command_usage(&command, "--output is missing");
	if (o.check && o.watch)
		return command_usage(&command, "give either --check or --watch");
	if (o.browser && (strcmp(o.language, "typescript") != 0 || o.cell || *o.package))
		return command_usage(&command, "--browser needs --language typescript, and "
					       "takes no --cell or --package");
	if (o.browser && o.reuse.n)
		return command_usage(&command, "give either --browser or --reuse");
	if (!o.watch)
		return command_end(&command, generate_once(&command, &o, NULL));
	for (;;)
		watch_wait(&watch, &command, generate_once(&command, &o, &watch));
}
