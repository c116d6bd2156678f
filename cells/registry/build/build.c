#include "build.h"

#include "../base/disk.h"
#include "../base/home.h"
#include "../base/text.h"
#include "../store/uses.h"
#include "../store/workspace.h"
#include "../trust/keyring.h"
#include "../store/digest.h"
#include "products.h"
#include "recipe.h"
#include "sdk.h"
#include "toolchain.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/optional.h>
#include <string.h>

/* A private folder for one build. Builds of one package take turns. */
struct scratch {
	int lock_fd;
	const char *parent;
	const char *folder;
};

static int scratch_open(struct scratch *scratch, const struct pin *pin,
			struct cell_error *err)
{
	const char *parent = home_cache(string_format("building/%s", pin->release.name));
	int r = path_lock(string_format("%s.lock", parent), &scratch->lock_fd, err);

	if (r < 0)
		return r;
	scratch->parent = parent;
	(void)path_remove(parent, NULL); /* what a killed command has left */
	return folder_create_temporary(parent, &scratch->folder, err);
}

static void scratch_close(struct scratch *scratch)
{
	path_removep(&scratch->parent);
	fd_close(&scratch->lock_fd);
}

static const char *scratch_path(const struct scratch *scratch, const char *name)
{
	return string_format("%s/%s", scratch->folder, name);
}

static int name_pin(struct command *command, const struct pin *pin, int r)
{
	return r < 0 ? cell_wrap(&command->error, r, "%s", pin_label(pin)) : 0;
}

static int build_needs(struct command *command, struct pin *pin)
{
	const char *products;
	int r = 0;

	for (size_t i = 0; r == 0 && i < pin->release.n_needs; i++)
		r = build_pin(command, pin->needs[i], &products);
	return r;
}

/* ---- the cache ---- */

static const char *cache_path(const struct pin *pin)
{
	struct strings inputs = { 0 };
	const char *text, *key;

	strings_add(&inputs, pin->release.tree_hash);
	strings_add(&inputs, pin->release.signer);
	if (recipe_command(pin))
		strings_add(&inputs, sdk_stamp());
	for (size_t i = 0; i < pin->release.n_needs; i++)
		strings_add(&inputs, basename(pin->needs[i]->products));
	text = strings_join(&inputs, "\n");
	key = text_hash(text, strlen(text)) + strlen(DIGEST_PREFIX);
	return home_cache(string_format("builds/%s-%s-%.32s", pin->release.name,
					pin->release.version, key));
}

static int cache_fill(struct command *command, struct pin *pin, const char *path)
{
	cell_cleanup(scratch_close) struct scratch scratch = { .lock_fd = -1 };
	struct cell_error *err = &command->error;
	const char *products;
	int r = scratch_open(&scratch, pin, err);

	/* Another command may have built it while we waited. */
	if (r < 0 || path_exists(path))
		return r;
	products = scratch_path(&scratch, "products");
	r = recipe_run(command, pin, scratch_path(&scratch, "build"), products);
	for (size_t i = 0; r == 0 && i < pin->package.cells.n; i++)
		r = keyring_mark(products_manifest(products, pin->package.cells.items[i]),
				 pin->release.signer, err);
	if (r == 0)
		r = folder_create(path_parent(path), err);
	return r < 0 ? r : path_rename(products, path, err);
}

int build_pin(struct command *command, struct pin *pin, const char **ret_products)
{
	const char *path;
	int r = pin->products ? 0 : build_needs(command, pin);

	if (r < 0)
		return r;
	path = pin->products ?: cache_path(pin);
	if (!path_exists(path))
		r = cache_fill(command, pin, path);
	if (r == 0)
		*ret_products = pin->products = path;
	return name_pin(command, pin, r);
}

/* ---- records ---- */

static int record_tools(struct command *command, struct pin *pin, const char *folder,
			struct record *record)
{
	const struct lock needs = recipe_needs(pin);
	int r = toolchain_record(command, pin, folder, record);

	for (size_t i = 0; r == 0 && i < needs.n; i++) {
		const char *key = string_format("package %s", pin_label(needs.pins[i])),
			   *hash;

		r = products_hash_merged(needs.pins[i]->products, &hash, &command->error);
		if (r == 0)
			record_add(record, key, hash);
	}
	return r;
}

static int record_make(struct command *command, struct pin *pin, struct record *record)
{
	cell_cleanup(scratch_close) struct scratch scratch = { .lock_fd = -1 };
	bool has_command = recipe_command(pin) != NULL;
	const char *products;
	int r = has_command ? build_needs(command, pin) : 0;

	if (r == 0)
		r = scratch_open(&scratch, pin, &command->error);
	if (r < 0)
		return r;
	products = scratch_path(&scratch, "products");
	r = recipe_run(command, pin, scratch_path(&scratch, "build"), products);
	if (r == 0)
		r = products_record(&pin->package, products, record, &command->error);
	if (r == 0 && has_command)
		r = record_tools(command, pin, scratch_path(&scratch, "tools"), record);
	return r;
}

/* Give a new release the dependencies that its users get. They ignore its cell.lock. */
static int needs_fetch(struct command *command, struct pin *pin)
{
	const struct package *package = &pin->package;
	struct workspace workspace = { .command = command,
				       .project = pin->folder,
				       .package = *package };
	int r = workspace_resolve(&workspace, NULL);

	if (r == 0)
		r = workspace_fetch(&workspace);
	for (size_t i = 0; r == 0 && i < package->n_dependencies; i++)
		array_add(pin->needs, pin->release.n_needs,
			  lock_find(&workspace.lock, package->dependencies[i].name, NULL));
	return r;
}

/* Whether PIN or a package that it needs has CELL. */
static bool is_provided(struct pin *pin, const char *cell)
{
	const struct lock all = pin_closure(pin);

	for (size_t i = 0; i < all.n; i++)
		for (size_t k = 0; k < all.pins[i]->package.cells.n; k++)
			if (strcmp(package_cell_name(all.pins[i]->package.cells.items[k]),
				   cell) == 0)
				return true;
	return false;
}

/* Warn of each cell that MANIFEST uses, and that the users of PIN do not get with it. */
static void warn_of_uses(struct command *command, struct pin *pin, const char *manifest)
{
	const struct strings uses = uses_foreign(string_concat(pin->folder, "/", manifest));

	for (size_t i = 0; i < uses.n; i++) {
		const char *cell = uses.items[i];

		if (optional_advice_for_cell(cell) || is_provided(pin, cell) ||
		    (!pin->needs && package_dependency(&pin->package, cell)))
			continue;
		/* A package without a build has not needed its dependencies so far. */
		if (!pin->needs && pin->package.n_dependencies &&
		    needs_fetch(command, pin) < 0) {
			command_note(
				command,
				"warning: cannot tell whether a dependency provides the cell %s: %s",
				cell, command->error.text);
			command->error = (struct cell_error){ 0 };
		} else if (!is_provided(pin, cell)) {
			command_note(
				command,
				"warning: %s uses the cell %s, which no dependency provides; "
				"add its package under [dependencies]",
				manifest, cell);
		}
	}
}

int build_record(struct command *command, const struct package *package, const char *folder,
		 const char **ret_record)
{
	struct pin pin = { .release = { .name = package->name, .version = package->version },
			   .folder = folder,
			   .package = *package };
	struct record record = { 0 };
	int r = recipe_command(&pin) ? needs_fetch(command, &pin) : 0;

	if (r == 0)
		r = name_pin(command, &pin, record_make(command, &pin, &record));
	if (r == 0 && record.n > RECORD_ENTRIES_MAX)
		return command_fail(command, CELL_OUT_OF_RANGE,
				    "the build record has %zu entries, limit %d", record.n,
				    RECORD_ENTRIES_MAX);
	for (size_t i = 0; r == 0 && i < package->cells.n; i++)
		warn_of_uses(command, &pin, package->cells.items[i]);
	if (r == 0)
		*ret_record = record_format(&record);
	return r;
}

int build_compare(struct command *command, struct pin *pin, struct comparison *ret)
{
	struct record published, local = { 0 };
	int r = record_parse(pin->tag.build_record, &published, &command->error);

	if (r == 0)
		r = record_make(command, pin, &local);
	if (r == 0)
		*ret = record_compare(&published, &local);
	return r;
}
