/* A table that moves to another store: whether it may, and how its old store learns of it. */
#include <cell/internal/table/rename.h>

#include <cell/internal/table/former.h>
#include <macro.cell.h>

const char *rename_split(const char *path, struct cell_arena *arena, const char **ret_name)
{
	size_t len = strcspn(path, "/");

	*ret_name = path + len + (path[len] == '/');
	return cell_arena_strndup(arena, path, len);
}

static bool is_at(const struct table_table *table, const char *path)
{
	const char *rest = text_after(path, table->store);

	return rest && *rest == '/' && strcmp(rest + 1, table->name) == 0;
}

bool rename_is_taken(const struct macro_declared *declared, const struct table_table *table,
		     const struct table_table *to, struct cell_arena *arena)
{
	struct cell_arena_mark mark = cell_arena_mark(arena);
	struct table_table told;
	bool is_it = table_table_type.decode(&told, declared->body, declared->n_body, 0,
					     arena, NULL) == 0 &&
		     is_at(table, former_path(&told)) && told.shared == to->shared &&
		     strcmp(told.store, to->store) == 0;

	cell_arena_rewind(arena, mark);
	return is_it;
}

int rename_check_taker(const struct table_table *table, const char *cell, const char *ns,
		       struct cell_error *err)
{
	if ((!table->shared && strcmp(cell, table->store) == 0) ||
	    (*cell && strcmp(cell, former_heir(table)) == 0))
		return 0;
	return cell_fail(
		err, CELL_PERMISSION_DENIED,
		"'%s' may not take table %s/%s: give it [[%s::movable(to = \"%s\")]] "
		"in its program, or compile '%s' on this node",
		cell, table->store, table->name, ns, cell, cell);
}

static bool refers(const struct table_table *child, const struct table_table *parent)
{
	for (size_t i = 0; i < child->n_references; i++)
		if (strcmp(child->references[i].table, parent->name) == 0)
			return true;
	return false;
}

bool rename_is_joined(const struct table_table *a, const struct table_table *b)
{
	return strcmp(a->store, b->store) == 0 && a->shared == b->shared &&
	       strcmp(a->name, b->name) != 0 && (refers(a, b) || refers(b, a));
}

bool lineage_was_at(const struct lineage *lineage, const char *path)
{
	for (size_t i = 0; i < lineage->n; i++)
		if (is_at(&lineage->versions[i], path))
			return true;
	return false;
}
