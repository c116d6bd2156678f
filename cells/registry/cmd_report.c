/* What a change adds and removes, and the rights that its cells ask for. */
#include "cmd_workspace.h"

#include "base/disk.h"
#include "package/rights.h"
#include "store/installed.h"

#include <cell/internal/manifest.h>

/* Add each right of CELL to LIST, if GENERATION has the cell. */
static int list_rights(const char *generation, const char *cell, struct strings *list,
		       struct cell_error *err)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *path = generation_manifest(generation, cell);
	int r = path ? cell_manifest_read(&manifest, path, err) : 0;

	if (manifest)
		rights_list(manifest, list);
	return r;
}

int rights_gained(const char *generation, const char *cell, struct strings *gained,
		  struct cell_error *err)
{
	struct strings held = { 0 }, wanted = { 0 };
	int r = list_rights(generation, cell, &wanted, err);

	strings_add(&held, "network none");
	strings_add(&held, "start boot");
	/* A damaged manifest holds no rights. */
	(void)list_rights(INSTALLED_CURRENT, cell, &held, &(struct cell_error){ 0 });
	for (size_t i = 0; i < wanted.n; i++)
		if (!strings_has(&held, wanted.items[i]))
			strings_add(gained, wanted.items[i]);
	return r;
}

static void print_rights(const struct out *out, const char *cell, json_t *rights)
{
	struct strings parts = { 0 };
	const char *key;
	json_t *value;

	json_object_foreach(rights, key, value)
	{
		const struct strings words = rights_words(value);

		if (words.n)
			strings_add(&parts,
				    string_format("%s %s", key, strings_join(&words, ", ")));
	}
	out_print(out, OUT_PLAIN, "    cell %s: %s\n", cell, strings_join(&parts, "; "));
}

static int report_cell(struct command *command, const char *path, json_t *cells)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	json_t *rights;
	int r = cell_manifest_read(&manifest, path, &command->error);

	if (r < 0)
		return r;
	rights = rights_of(manifest);
	if (!command->is_json && !command->opts.common.quiet)
		print_rights(&command->out, manifest->name, rights);
	(void)json_object_set_new(cells, manifest->name, rights);
	return 0;
}

static int report_cells(struct command *command, const char *generation,
			const struct pin *pin, json_t *cells)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < pin->package.cells.n; i++) {
		const char *path = pin->package.cells.items[i];

		path = generation ? generation_manifest(generation, package_cell_name(path))
				  : string_format("%s/%s", pin->folder, path);
		/* The sources lack a manifest that the build writes. */
		if (path && path_exists(path))
			r = report_cell(command, path, cells);
	}
	return r;
}

/* PIN goes from the version FROM to TO; one of them may be NULL. Returns its "cells". */
static json_t *report_package(struct command *command, const struct pin *pin,
			      const char *from, const char *to, json_t *changes)
{
	const struct out *out = &command->out;
	const char *name = pin->release.name;
	json_t *cells = json_object();

	(void)json_array_append_new(changes, json_pack("{s:s, s:s?, s:s?, s:s, s:s, s:o}",
						       "name", name, "from", from, "to", to,
						       "index", pin->index, "signer",
						       pin->release.signer, "cells", cells));
	if (command->is_json || command->opts.common.quiet)
		return cells;
	if (!from)
		out_print(out, OUT_GOOD, "+ %s %s (%s)\n", name, to, pin->index);
	else if (!to)
		out_print(out, OUT_WARN, "- %s %s\n", name, from);
	else if (strcmp(from, to) == 0)
		out_print(out, OUT_PLAIN, "~ %s %s rebuilt\n", name, to);
	else
		out_print(out, OUT_BOLD, "~ %s %s -> %s (%s)\n", name, from, to, pin->index);
	return cells;
}

/* The pin of LOCK in the same series and index as PIN, or NULL. */
static const struct pin *counterpart(const struct lock *lock, const struct pin *pin)
{
	const struct pin *other = lock_find(lock, pin->release.name, pin->release.version);

	return other && strcmp(other->index, pin->index) == 0 ? other : NULL;
}

static bool is_rebuilt(const char *generation, const struct pin *pin)
{
	return generation && pin->package.cells.n &&
	       generation_changes(INSTALLED_CURRENT, generation,
				  package_cell_name(pin->package.cells.items[0]));
}

int target_report(const struct workspace *workspace, const char *generation, json_t *changes)
{
	const struct lock *before = &workspace->before, after = lock_sorted(&workspace->lock);
	struct command *command = workspace->command;
	int r = 0;

	for (size_t i = 0; i < before->n; i++)
		if (!counterpart(&after, before->pins[i]))
			(void)report_package(command, before->pins[i],
					     before->pins[i]->release.version, NULL, changes);
	for (size_t i = 0; r == 0 && i < after.n; i++) {
		const struct pin *pin = after.pins[i], *old = counterpart(before, pin);
		json_t *cells;

		if (lock_find_same(before, pin) && !is_rebuilt(generation, pin))
			continue;
		cells = report_package(command, pin, old ? old->release.version : NULL,
				       pin->release.version, changes);
		r = report_cells(command, generation, pin, cells);
	}
	(void)fflush(command->out.file);
	return r;
}
