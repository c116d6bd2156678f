/* Finds the table that must get a name of a release, and says whether it can. */
#include "rules_rename.h"

#include <cell/cell.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/outbox.h>

static bool is_at(const struct table_table *table, const char *item)
{
	const char *path = text_after(item, "table ");
	const char *rest = path ? text_after(path, table->store) : NULL;

	return rest && *rest == '/' && strcmp(rest + 1, table->name) == 0;
}

static bool has_log(enum table_mode mode)
{
	return mode == TABLE_RAFT || mode == TABLE_SHARDED;
}

static int has_rows(struct cell_call *call, const struct history *history, bool *ret)
{
	const struct table_table *table = history->at->table;
	struct rules_count count = { 0 };
	int r = rules_engine.count(call, rules_engine.self, table_mode_of(table),
				   table->store, table->name, &count);

	*ret = count.n_rows > 0;
	return r;
}

static const struct ops_table_names *names_find(const struct ops_rename_request *in,
						const struct table_table *table)
{
	for (size_t i = 0; i < in->n_renamed; i++)
		if (is_at(table, in->renamed[i].item))
			return &in->renamed[i];
	return NULL;
}

int renaming_init(struct renaming *it, struct cell_call *call,
		  const struct ops_rename_request *in, size_t i)
{
	int r;

	*it = (struct renaming){ .call = call, .in = in };
	r = rules_past_decode(call, in->tables[i], &it->wanted);
	if (r < 0)
		return r;
	it->mode = table_mode_of(it->wanted.table);
	if (rules_may_declare(in->program, it->wanted.table))
		it->names = names_find(in, it->wanted.table);
	return 0;
}

bool renaming_is_move(const struct renaming *it)
{
	return strcmp(it->source.at->table->store, it->wanted.table->store) != 0;
}

/* ---- finding the table ---- */

/* Whether the table with the wanted name has had another one of the names. */
static bool is_applied(const struct renaming *it)
{
	for (size_t i = 0; i < it->names->n_others; i++)
		for (size_t k = 0; k < it->target.n; k++)
			if (is_at(it->target.at[k].table, it->names->others[i]))
				return true;
	return false;
}

/* The table ITEM of MODE may be the source. One with rows comes first. */
static int source_try(struct renaming *it, const char *item, enum table_mode mode)
{
	struct history found = { 0 };
	const char *store, *name;
	bool found_has_rows;
	int r = rules_item_split(it->call, item, &store, &name);

	if (r == 0)
		r = rules_table_read(it->call, mode, store, name, &found);
	if (r < 0 || !found.n || !rules_may_declare(store, found.at->table))
		return r;
	r = has_rows(it->call, &found, &found_has_rows);
	if (r < 0)
		return r;
	if (!found_has_rows && mode != it->mode)
		return 0;
	if (found_has_rows && it->source_has_rows) {
		it->rival = found.at->table;
	} else if (!it->source_has_rows) {
		it->source = found;
		it->source_has_rows = found_has_rows;
	}
	return 0;
}

static int source_find(struct renaming *it)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < rules_n_modes(); i++) {
		const enum table_mode mode = rules_modes[i];

		/* A table that exists must not depend on a cluster that it does not need. */
		if (it->target.n && mode != it->mode && has_log(mode))
			continue;
		for (size_t k = 0; r == 0 && k < it->names->n_others; k++)
			r = source_try(it, it->names->others[k], mode);
	}
	return r;
}

bool renaming_is_known(const struct renaming *it)
{
	return rules_history_find(&it->source, it->wanted.version) != NULL;
}

/*
 * Other programs use a shared table. The nodes find each other's copies of a gossip table by
 * the former name in its declaration.
 */
static bool needs_attribute(const struct table_table *table)
{
	return table->shared || table_mode_of(table) == TABLE_GOSSIP;
}

/* Whether the program's start deals with the source, as it does without a release. */
static bool is_left_to_start(const struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table, *source = it->source.at->table;
	const char *path =
		cell_arena_printf(cell_arena(it->call), "%s/%s", source->store, source->name);

	if (renaming_is_move(it))
		return (source->shared || wanted->shared) &&
		       (renaming_is_known(it) ||
			(path && strcmp(former_path(wanted), path) == 0));
	if (renaming_is_known(it))
		return needs_attribute(wanted);
	return strcmp(former_name(wanted), source->name) == 0;
}

static int target_read(struct renaming *it)
{
	return rules_table_read(it->call, it->mode, it->wanted.table->store,
				it->wanted.table->name, &it->target);
}

int renaming_count(struct renaming *it)
{
	int r = target_read(it) ?: has_rows(it->call, &it->source, &it->source_has_rows);

	if (r == 0 && it->target.n)
		r = has_rows(it->call, &it->target, &it->target_has_rows);
	if (it->target_has_rows && !it->source_has_rows)
		it->source.n = 0;
	return r;
}

int renaming_plan(struct renaming *it)
{
	int r = target_read(it);

	if (r < 0 || !it->names || is_applied(it))
		return r;
	r = source_find(it);
	if (r < 0 || !it->source.n)
		return r;
	if (!is_left_to_start(it))
		return renaming_count(it);
	it->source.n = 0;
	return 0;
}

/* ---- obstacles ---- */

static int rivals_refuse(const struct renaming *it, const struct table_table *other)
{
	const struct table_table *source = it->source.at->table;

	return cell_refuse(
		it->call, CELL_FAILED_PRECONDITION,
		"%s/%s and %s/%s both have rows; move the rows that you need into the first, and delete those of the second",
		source->store, source->name, other->store, other->name);
}

static bool is_declared(const struct renaming *it, const struct table_table *table)
{
	for (size_t i = 0; i < it->in->n_tables; i++) {
		const struct macro_declared declared = { .body = it->in->tables[i].at,
							 .n_body = it->in->tables[i].len };

		if (rename_is_declared(&declared, table->store, table->name,
				       cell_arena(it->call)))
			return true;
	}
	return false;
}

/* A column that has another number in the source; or NULL. */
static const char *renumbered_find(const struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table, *source = it->source.at->table;

	if (!it->source_has_rows || renaming_is_known(it))
		return NULL;
	for (size_t i = 0; i < wanted->n_columns; i++)
		for (size_t k = 0; k < source->n_columns; k++)
			if (strcmp(wanted->columns[i].name, source->columns[k].name) == 0 &&
			    wanted->columns[i].number != source->columns[k].number)
				return wanted->columns[i].name;
	return NULL;
}

/* A receiver knows an entry by its sender. So two cells must not send from one outbox. */
static int outbox_check(const struct renaming *it)
{
	const char *from = it->source.at->table->store;
	int r = rules_unused_check(it->call, &it->source);

	if (r != CELL_FAILED_PRECONDITION)
		return r;
	return cell_refuse(
		it->call, r,
		"the outbox of %s must move with its file, and two cells cannot share it; run `cell forget %s`, and deploy again",
		from, from);
}

static int move_check(const struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table, *source = it->source.at->table;

	if (table_mode_of(source) == TABLE_GOSSIP)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"the gossip table %s/%s cannot move to another cell; first deploy %s with replicate = \"raft\"",
			source->store, source->name, source->store);
	if (rules_engine_has_files() &&
	    !strings_have(it->in->former_cells, it->in->n_former_cells, source->store))
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"each cell has its own file, so %s/%s moves only if %s is renamed; keep the table there, or change its engine first: see db-engines(7)",
			source->store, source->name, source->store);
	if (source->shared || wanted->shared)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"no line moves a shared table; give its struct [[%s::renamed(from = \"%s/%s\")]]",
			rules_engine.tables->ns, source->store, source->name);
	return strcmp(source->name, OUTBOX_TABLE) == 0 ? outbox_check(it) : 0;
}

/* The check of a deploy sees the table under its present name, and may find no change. */
static int meshes_check(const struct renaming *it)
{
	if (!rules_engine.check_mesh)
		return 0;
	return rules_engine.check_mesh(it->call, rules_engine.self,
				       it->source.at->table->store)
		       ?: rules_engine.check_mesh(it->call, rules_engine.self,
						  it->wanted.table->store);
}

int renaming_check(const struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table, *source = it->source.at->table;
	const char *ns = rules_engine.tables->ns, *renumbered = renumbered_find(it);

	if (it->rival)
		return rivals_refuse(it, it->rival);
	if (it->target_has_rows)
		return rivals_refuse(it, wanted);
	if (renaming_is_move(it) && move_check(it) < 0)
		return cell_error(it->call)->code;
	if (needs_attribute(source) || needs_attribute(wanted))
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"no line renames a shared table or a gossip table; give its struct [[%s::renamed(from = \"%s\")]]",
			ns, source->name);
	if (table_mode_of(source) != it->mode)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"%s is %s, not %s; deploy the new name first, and the new mode after it",
			source->name, table_mode_name(table_mode_of(source)),
			table_mode_name(it->mode));
	if (renumbered)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"the build gave '%s' another number; restore .cell/%s.schema.lock from before the rename, give the struct [[%s::renamed(from = \"%s\")]], and build again",
			renumbered, ns, ns, source->name);
	if (!it->was_missed && is_declared(it, source))
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"%s is still a table of the program; deploy the new name first, and the new table after it",
			source->name);
	return meshes_check(it);
}
