/* cell registry bundle and bundles: give the node a version of a cell, and list them. */
#include "cmd.h"

#include "base/disk.h"
#include "bundle/pack.h"
#include "bundle/pieces.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/manifest.h>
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

/* SOURCE is what --json says of where it came from. */
static int bundle(struct command *command, const char *path, const char *source)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct meter meter = meter_start(command, "packing");
	struct inventory inventory;
	int r = cell_manifest_read(&manifest, path, &command->error);

	if (r < 0)
		return r;
	command_warn(command, &manifest->warning);
	r = pack_cell(path, on_progress, &meter, &inventory, &command->error);
	out_progress_end(&meter.line);
	if (r == 0)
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

static int run_bundle(struct command *command, const struct options *options)
{
	char path[PATH_MAX];

	(void)options;
	if (sodium_init() < 0)
		return command_fail(command, CELL_INTERNAL, "libsodium does not start");
	return manifest_path_find(command, command_arg(command, 0), path)
		       ?: bundle(command, path, path);
}

const struct registry_verb bundle_verb = {
	.table = { .name = "bundle",
		   .summary = "store a version of a cell on your node, and print its hash",
		   .text = "It starts nothing. `cell deploy` does this step by itself.",
		   .examples =
			   (const struct opts_example[]){
				   { "cell registry bundle ./hello",
				     "the cell in this folder" },
				   { 0 },
			   },
		   .arguments =
			   (const struct opts_argument[]){
				   { "PATH", .help = "a manifest, or its folder",
				     .words = OPTS_FILE },
				   { 0 },
			   },
		   .has_json = true },
	.run = run_bundle,
};

static int run_bundles(struct command *command, const struct options *options)
{
	static const struct show listing = {
		.rows = "bundles",
		.columns = { { .key = "cell" },
			     { .key = "size_bytes" },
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
