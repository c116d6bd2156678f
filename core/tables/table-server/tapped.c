#include <cell/internal/table/tapped.h>

#include <cell/internal/part.h>
#include <cell/internal/text.h>

bool table_has_secret(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (table->columns[i].secret || table->columns[i].encrypted)
			return true;
	return false;
}

/* The numbers of the fields that lead from a request to its tables. */
static const uint8_t *path_of(const struct cell_method *method)
{
	static const uint8_t own[] = { 1, 0 }, stale[] = { 1, 1, 0 }, commit[] = { 2, 0 },
			     prepare[] = { 3, 2, 0 };
	const char *name = text_after(method->in->name, "cell.table.v1.");

	if (!name || strcmp(name, "QueryRequest") == 0 || strcmp(name, "Decision") == 0)
		return NULL;
	return starts_with(name, "Stale")            ? stale
	       : strcmp(name, "CommitRequest") == 0  ? commit
	       : strcmp(name, "PrepareRequest") == 0 ? prepare
						     : own;
}

static bool are_plain(const struct part *message, const uint8_t *path, table_is_plain_fn *fn,
		      void *self, struct cell_arena *arena)
{
	const uint8_t *at = message->at;
	struct table_table_ref ref;
	bool is_named = false;
	struct part part;

	if (!*path)
		return table_table_ref_type.decode(&ref, at, part_len(message), 0, arena,
						   NULL) == 0 &&
		       fn(self, &ref);
	while (part_next(&at, message->end, &part)) {
		if (part.field != *path)
			continue;
		if (!are_plain(&part, path + 1, fn, self, arena))
			return false;
		is_named = true;
	}
	return is_named;
}

bool table_request_is_plain(const struct cell_method *method, struct cell_bytes request,
			    table_is_plain_fn *fn, void *self)
{
	const struct part whole = { .at = request.at, .end = request.at + request.len };
	const uint8_t *path = path_of(method);
	struct cell_arena arena;
	bool is_plain;

	/* The bytes of a decision are only its id. */
	if (!path)
		return strcmp(method->name, "Decide") == 0;
	cell_arena_init(&arena, 0);
	is_plain = are_plain(&whole, path, fn, self, &arena);
	cell_arena_deinit(&arena);
	return is_plain;
}
