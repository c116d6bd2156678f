/* cell registry bundle and bundles: give the node a version of a cell, and list them. */
#include "cmd_workspace.h"

#include "base/disk.h"
#include "build/build.h"
#include "bundle/bytecode.h"
#include "bundle/ignore.h"
#include "bundle/needs.h"
#include "bundle/omitted.h"
#include "bundle/pack.h"
#include "bundle/pieces.h"
#include "bundle/stale.h"
#include "store/lent.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/manifest.h>
#include <cell/internal/manifest_lint.h>
#include <cell/internal/manifest_path.h>
#include <cell/internal/show.h>
#include <limits.h>
#include <sodium.h>

#define UPLOAD_MS   (60 * 60 * 1000)
#define PROGRESS_MS 100

struct meter {
	struct out_progress line;
	const char *verb; /* NULL: show nothing */
	uint64_t next_ms;
};

static struct meter meter_start(struct command *command, const char *verb)
{
	return (struct meter){ .line.out = &command->err,
			       .verb = command->opts.common.quiet ? NULL : verb,
			       .next_ms = clock_ms(CLOCK_MONOTONIC) + PROGRESS_MS };
}

static void on_progress(void *userdata, uint64_t done_bytes)
{
	struct meter *meter = userdata;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	char size[OUT_NUMBER_SIZE];

	if (!meter->verb || now_ms < meter->next_ms)
		return;
	meter->next_ms = now_ms + PROGRESS_MS;
	out_progress(&meter->line, "%s the bundle: %s", meter->verb,
		     out_bytes(size, done_bytes));
}

/* Send the node each piece that it asks for. It checks them. */
static int upload(struct command *command, const char *folder,
		  const struct inventory *inventory)
{
	struct registry_upload_stream stream =
		registry_upload_open(cell_within_ms(command_call(command), UPLOAD_MS));
	struct meter meter = meter_start(command, "storing");
	struct registry_data data = { .content = inventory->bytes.at,
				      .n_content = inventory->bytes.len };
	struct cell_arena_mark mark = cell_arena_mark(memory_arena());
	const struct registry_wanted *wanted;
	uint64_t sent_bytes = 0;
	int r = 0, ended;

	while (r == 0 && registry_upload_send(&stream, &data) == 0 &&
	       (wanted = registry_upload_recv(&stream))) {
		cell_arena_rewind(memory_arena(), mark);
		r = pieces_read(folder, wanted, &data, &command->error);
		on_progress(&meter, sent_bytes += data.n_content);
	}
	out_progress_end(&meter.line);
	ended = registry_upload_close(&stream);
	return r ?: ended;
}

static int files_list(struct command *command, const struct registry_inventory *content)
{
	out_print(&command->out, OUT_PLAIN, "%s.cell\n", content->cell);
	for (size_t i = 0; i < content->n_entries; i++)
		out_print(&command->out, OUT_PLAIN, "%s\n", content->entries[i].path);
	return 0;
}

/* The bundle is not what its owner means to ship, so --quiet does not hide this. */
static void warn(struct command *command, const char *text)
{
	out_print(&command->err, OUT_PLAIN, "%s: warning: %s\n", command->name, text);
}

static void secrets_warn(struct command *command, const struct cell_manifest *manifest,
			 const struct strings *secrets)
{
	const struct strings named = { .items = (const char **)manifest->own_files,
				       .n = manifest->n_own_files };

	for (size_t i = 0; i < secrets->n; i++) {
		const char *path = secrets->items[i];
		const char *remedy = "take it out of `files` in";

		if (!strings_has(&named, path))
			remedy = string_format("add the line /%s to " IGNORE_FILE " beside",
					       path);
		warn(command,
		     string_format("%s looks like a secret, and every member of the mesh can "
				   "read a bundle; %s %s.cell, and see cell-secret(1)",
				   path, remedy, manifest->name));
	}
}

/* `cell dev --sanitize` leaves such a program behind. */
static void sanitizer_warn(struct command *command, const struct registry_inventory *content)
{
	for (size_t i = 0; i < content->n_libraries; i++)
		if (text_after(content->libraries[i].name, "libasan."))
			warn(command,
			     string_format("%s has AddressSanitizer, which makes it slow and "
					   "large; `cell build` builds it without",
					   content->cell));
}

/* The file that shows when the cell was last built, or NULL. */
static const char *product_find(const struct cell_manifest *manifest, const char *folder)
{
	const char *environment = path_parent(path_parent(manifest->program));
	struct strings modules;

	/* An interpreter, such as python3, was not built from these sources. */
	if (!text_after(manifest->program, folder) || !path_exists(manifest->program))
		return NULL;
	if (!path_exists(string_concat(environment, "/pyvenv.cfg")))
		return manifest->program;
	/* Neither was a virtual environment. A build makes the module of the .proto file. */
	modules = folder_matches(folder, "*_cell.py");
	return stale_newest(folder, &modules);
}

/* A bundle gets the program as it is, also after a build has failed. */
static void stale_warn(struct command *command, const struct cell_manifest *manifest)
{
	const char *folder = path_parent(manifest->path), *source;
	const bool has_makefile = path_exists(string_concat(folder, "/Makefile"));
	const char *product = product_find(manifest, folder);

	if (!product)
		return;
	source = stale_source(folder, product);
	if (source)
		warn(command,
		     string_format(
			     "%s has changed since %s was last built, and that change is "
			     "left out; %s first",
			     source, manifest->name,
			     has_makefile ? "run `cell build`" : "build it"));
}

static int omitted_check(struct command *command, const struct cell_manifest *manifest)
{
	struct omission *all;
	const size_t n = omitted_find(path_parent(manifest->path), manifest->program, &all);

	for (size_t i = 0; i < n; i++) {
		const char *text = string_format(
			"%s lacks the %s '%s', which is in %s; link that archive between "
			"-Wl,--whole-archive and -Wl,--no-whole-archive, or delete it if it is unused",
			manifest->name, all[i].kind, all[i].name, all[i].archive);

		if (all[i].is_certain)
			return command_fail(command, CELL_FAILED_PRECONDITION, "%s", text);
		warn(command, text);
	}
	return 0;
}

/* `before` may run on a server, which has other commands than this machine. */
static int before_check(struct command *command, const struct cell_manifest *manifest)
{
	const char *name = manifest->n_before ? manifest->before[0] : "/";

	if (*name == '/' ||
	    path_exists(string_concat(path_parent(manifest->path), "/", name)))
		return 0;
	if (strchr(name, '/'))
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "`before` of %s needs '%s', which is not in its folder",
				    manifest->name, name);
	if (!needs_command_find(name))
		warn(command,
		     string_format("`before` of %s needs '%s', which is neither in its "
				   "folder nor installed here",
				   manifest->name, name));
	return 0;
}

/* SOURCE is what --json says of where it came from. */
static int bundle(struct command *command, const struct options *options, const char *path,
		  const char *source)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct meter meter = meter_start(command, "packing");
	struct strings secrets = { 0 };
	struct inifile_warning doubts;
	struct inventory inventory;
	int r = cell_manifest_read(&manifest, path, &command->error);

	if (r < 0)
		return r;
	command_warn(command, &manifest->warning);
	r = manifest_lint_file(manifest, &doubts, &command->error)
		    ?: before_check(command, manifest);
	if (r < 0)
		return r;
	command_warn(command, &doubts);
	if (facts_declare_roles(manifest))
		command_note(command, "warning: %s.facts: a deployed cell gets no roles",
			     manifest->name);
	stale_warn(command, manifest);
	r = omitted_check(command, manifest);
	if (r < 0)
		return r;
	r = pack_cell(path, options->manifest, on_progress, &meter, &secrets, &inventory,
		      &command->error);
	/* The files of a published package stay as its build has made them. */
	if (r == 0 && *source && bytecode_write(path_parent(path), &inventory.content)) {
		secrets.n = 0;
		r = pack_cell(path, options->manifest, on_progress, &meter, &secrets,
			      &inventory, &command->error);
	}
	out_progress_end(&meter.line);
	if (r < 0)
		return r;
	sanitizer_warn(command, &inventory.content);
	secrets_warn(command, manifest, &secrets);
	if (options->lists_files)
		return files_list(command, &inventory.content);
	r = upload(command, path_parent(path), &inventory);
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:s, s:s, s:s, s:I}", "hash", inventory.hash,
					      "cell", inventory.content.cell, "manifest",
					      source, "size_bytes",
					      (json_int_t)inventory.size_bytes));
	out_print(&command->out, OUT_PLAIN, "%s\n", inventory.hash);
	return 0;
}

/* The cell called WANTED; without that, the package's only one, or the one of its name. */
static int choose_cell(struct command *command, const struct pin *pin, const char *wanted,
		       const char **ret_cell)
{
	struct strings cells = { 0 };

	for (size_t i = 0; i < pin->package.cells.n; i++)
		strings_add(&cells, package_cell_name(pin->package.cells.items[i]));
	if (!cells.n)
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s provides no cell",
				    pin_label(pin));
	*ret_cell = wanted ?: cells.n == 1 ? cells.items[0] : pin->release.name;
	if (strings_has(&cells, *ret_cell))
		return 0;
	return command_fail(command, CELL_INVALID_ARGUMENT,
			    "%s provides the cells %s; choose one with --cell",
			    pin_label(pin), strings_join(&cells, ", "));
}

static int bundle_package(struct command *command, const struct options *options)
{
	struct workspace workspace = { .command = command,
				       .is_offline = options->is_offline };
	const char *cell = NULL, *products;
	struct pin *pin;
	int r = options->node ? lent_indexes(command, options->node, &workspace.indexes) : 0;

	if (r == 0)
		r = target_select(&workspace, options->package, options->index, &pin);
	for (size_t i = 0; r == 0 && options->node && i < workspace.lock.n; i++)
		r = lent_source(command, options->node, workspace.lock.pins[i]);
	if (r == 0)
		r = workspace_fetch(&workspace);
	if (r == 0)
		r = choose_cell(command, pin, options->name, &cell);
	if (r == 0)
		r = build_pin(command, pin, &products);
	if (r != 0)
		return r;
	return bundle(command, options,
		      string_format("%s/cells/%s/%s.cell", products, cell, cell), "");
}

static int run_bundle(struct command *command, const struct options *options)
{
	const char *what = command_arg(command, 0);
	char path[PATH_MAX];

	if (!what == !options->package)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "name a cell's folder or --package NAME, but not both");
	if (what && (options->name || options->index || options->node || options->is_offline))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--cell, --index, --node and --offline need --package");
	if (options->lists_files && command->is_json)
		return command_fail(command, CELL_INVALID_ARGUMENT, "--files has no --json");
	if (sodium_init() < 0)
		return command_fail(command, CELL_INTERNAL, "libsodium does not start");
	if (options->package)
		return bundle_package(command, options);
	return manifest_path_find(command, what, path)
		       ?: bundle(command, options, path, path);
}

static const struct opts_option bundle_options[] = {
	{ 'p', "package", OPTS_TEXT, offsetof(struct options, package), "NAME[@VERSION]",
	  .help = "build a published package, and do not install it" },
	{ 0, "cell", OPTS_TEXT, offsetof(struct options, name), "NAME",
	  .help = "which of its cells, if it has several" },
	{ 0, "manifest", OPTS_TEXT, offsetof(struct options, manifest), "FILE",
	  .help = "pack this text in place of the manifest's", .words = OPTS_FILE },
	{ 0, "files", OPTS_FLAG, offsetof(struct options, lists_files),
	  .help = "only list the files; this needs no node" },
	OPTION_ONLY_INDEX,
	OPTION_OFFLINE,
	OPTION_NODE,
	{ 0 },
};

static const struct opts_argument bundle_arguments[] = {
	{ "PATH", .help = "a manifest, or its folder", .words = OPTS_FILE,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example bundle_examples[] = {
	{ "cell registry bundle ./hello", "the cell in this folder" },
	{ "cell registry bundle --package weather", "the latest release" },
	{ 0 },
};

const struct registry_verb bundle_verb = {
	.table = { .name = "bundle",
		   .summary = "store a version of a cell on your node, and print its hash",
		   .text = "It starts nothing. `cell deploy` does this step by itself.",
		   .examples = bundle_examples,
		   .options = bundle_options,
		   .arguments = bundle_arguments,
		   .has_json = true },
	.run = run_bundle,
};

static int run_bundles(struct command *command, const struct options *options)
{
	static const struct show listing = {
		.rows = "bundles",
		.columns = { { .key = "cell" },
			     { .key = "size_bytes", .title = "SIZE" },
			     { .key = "used_ms", .as = SHOW_AGE },
			     { .key = "hash", .may_shrink = true } },
		.none = "this node has no bundles",
	};

	(void)options;
	return show_method(command, &registry_ref, &registry_service, "ListBundles", NULL,
			   &listing);
}

const struct registry_verb bundles_verb = {
	.table = { .name = "bundles",
		   .summary = "list the bundles on your node",
		   .examples =
			   (const struct opts_example[]){
				   { "cell registry bundles", "the newest first" },
				   { 0 },
			   },
		   .has_json = true },
	.run = run_bundles,
};
