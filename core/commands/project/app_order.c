#include "app_order.h"

#include "../../compiler/cellc/source/mentions.h"
#include "../../compiler/cellc/util/fs.h"
#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/app_file.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define SOURCE_MAX_BYTES (16 * 1024 * 1024)

_Static_assert(APP_CELLS_MAX <= 64, "a set of cells is one number");

/* Why a cell comes after another. The compiler cannot do without the last. */
enum need { NEED_NONE, NEED_NAMED, NEED_TABLE, NEED_SCHEMA };

struct node {
	struct app_cell cell;
	struct mentions mentions;
	enum need needs[APP_CELLS_MAX];
	bool is_placed;
};

/* ---- reading the sources ---- */

/* Results, other people's code and tests say nothing of the cell's own needs. */
static bool is_left_out(const char *name)
{
	return strcmp(name, "build") == 0 || strcmp(name, "node_modules") == 0 ||
	       strcmp(name, "third_party") == 0 || strcmp(name, "tests") == 0 ||
	       strcmp(name, "test.c") == 0;
}

static bool is_home(const struct app *app, const char *folder)
{
	for (size_t i = 0; i < app->n_cells; i++)
		if (strcmp(app->cells[i].home, folder) == 0)
			return true;
	return false;
}

/* The compiler reports a file that cannot be read. */
static void folder_read(struct mentions *mentions, const struct app *app, const char *folder)
{
	const char **names;
	size_t n;

	if (folder_list(folder, "[!.]*", app->arena, &names, &n, NULL) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		const char *path = must_printf(app->arena, "%s/%s", folder, names[i]);
		bool is_source = len_before(path, ".c") || len_before(path, ".h");
		struct stat status;
		char *text;
		size_t len;

		if (is_left_out(names[i]) || lstat(path, &status) < 0)
			continue;
		if (S_ISDIR(status.st_mode) && !is_home(app, path))
			folder_read(mentions, app, path);
		if (is_source &&
		    fs_read(path, SOURCE_MAX_BYTES, app->arena, &text, &len, NULL) == 0)
			mentions_read(mentions, text, len, app->arena);
	}
}

/* [uses] also speaks for other languages, and for headers outside of the cell's folder. */
static void uses_read(struct mentions *mentions, const char *path, struct cell_arena *arena)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;

	if (cell_manifest_read(&manifest, path, NULL) < 0)
		return;
	for (size_t i = 0; i < manifest->n_uses; i++)
		*must_add(arena, mentions->words, mentions->n_words) =
			must_printf(arena, "%s", manifest->uses[i].cell);
}

/* ---- sorting ---- */

static enum need need_of(const struct node *node, const struct node *other)
{
	const struct mentions *own = &node->mentions;

	if (node == other)
		return NEED_NONE;
	if (strings_have(own->remotes, own->n_remotes, other->cell.name))
		return NEED_SCHEMA;
	for (size_t i = 0; i < other->mentions.n_tables; i++) {
		const char *table = other->mentions.tables[i];

		if (strings_have(own->words, own->n_words, table) &&
		    !strings_have(own->tables, own->n_tables, table))
			return NEED_TABLE;
	}
	if (strings_have(own->words, own->n_words, other->cell.name))
		return NEED_NAMED;
	return NEED_NONE;
}

/* Whether FROM needs TO at least as much as LEAST, directly or through unplaced cells. */
static bool leads_to(const struct node *nodes, size_t n, size_t from, size_t to,
		     enum need least, uint64_t *seen)
{
	if (from == to)
		return true;
	if (*seen >> from & 1)
		return false;
	*seen |= UINT64_C(1) << from;
	for (size_t k = 0; k < n; k++)
		if (!nodes[k].is_placed && nodes[from].needs[k] >= least &&
		    leads_to(nodes, n, k, to, least, seen))
			return true;
	return false;
}

/* A need gives way if it closes a circle in which no other is weaker. */
static bool must_wait(const struct node *nodes, size_t n, size_t i)
{
	for (size_t k = 0; k < n; k++) {
		enum need need = nodes[i].needs[k];
		uint64_t seen = 0;

		if (need != NEED_NONE && !nodes[k].is_placed &&
		    !leads_to(nodes, n, k, i, need, &seen))
			return true;
	}
	return false;
}

/* There is one: in each circle, some need is the weakest. */
static size_t next_find(const struct node *nodes, size_t n)
{
	size_t i = 0;

	while (nodes[i].is_placed || must_wait(nodes, n, i)) {
		i++;
		cell_assert(i < n);
	}
	return i;
}

const uint64_t *app_order(struct app *app)
{
	const size_t n = app->n_cells;
	struct node *nodes = must_new(app->arena, struct node, n);
	uint64_t *sets = must_new(app->arena, uint64_t, n);
	size_t order[APP_CELLS_MAX];

	for (size_t i = 0; i < n; i++) {
		nodes[i].cell = app->cells[i];
		folder_read(&nodes[i].mentions, app, app->cells[i].home);
		uses_read(&nodes[i].mentions, app->cells[i].manifest, app->arena);
	}
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < n; k++)
			nodes[i].needs[k] = need_of(&nodes[i], &nodes[k]);
	for (size_t i = 0; i < n; i++) {
		struct node *next;

		order[i] = next_find(nodes, n);
		next = &nodes[order[i]];
		next->is_placed = true;
		app->cells[i] = next->cell;
		for (size_t k = 0; k < i; k++)
			if (next->needs[order[k]] != NEED_NONE)
				sets[i] |= UINT64_C(1) << k;
	}
	return sets;
}
