/*
 * Gives tables the names of a release. The table's present declaration gets the new name, as
 * if it had db::renamed. So the engine does what it does for that attribute, and the
 * program's start finds the table by its name.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/macros.h>

/* One table of the release, and what the engine has of it. */
struct renaming {
	struct cell_call *call;
	const struct ops_rename_request *in;
	const struct ops_table_names *names;
	struct past wanted;
	enum table_mode mode;
	struct history target; /* of the table that has the wanted name; may be empty */
	bool target_has_rows;
	struct history source; /* of the table that must get it; may be empty */
	bool source_has_rows;
	const struct table_table *rival; /* one more that has a former name, and rows */
};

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
	if (r < 0 || !found.n)
		return r;
	r = has_rows(it->call, &found, &found_has_rows);
	if (r < 0)
		return r;
	if (!found_has_rows &&
	    (mode != it->mode || strcmp(store, it->wanted.table->store) != 0))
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

static bool source_knows_version(const struct renaming *it)
{
	return rules_history_find(&it->source, it->wanted.version) != NULL;
}

/* Whether the program's start deals with the source, as it does without a release. */
static bool is_left_to_start(const struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table, *source = it->source.at->table;
	const char *path =
		cell_arena_printf(cell_arena(it->call), "%s/%s", source->store, source->name);

	if (strcmp(source->store, wanted->store) != 0)
		return source_knows_version(it) ||
		       (path && strcmp(former_path(wanted), path) == 0);
	if (source_knows_version(it))
		return wanted->shared;
	return strcmp(former_name(wanted), source->name) == 0;
}

/* Set the target, and the source if a rename is due. */
static int renaming_plan(struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table;
	int r = rules_table_read(it->call, it->mode, wanted->store, wanted->name,
				 &it->target);

	if (r < 0 || is_applied(it))
		return r;
	r = source_find(it);
	if (r < 0 || !it->source.n)
		return r;
	if (it->target.n)
		r = has_rows(it->call, &it->target, &it->target_has_rows);
	if (is_left_to_start(it) || (it->target_has_rows && !it->source_has_rows))
		it->source.n = 0;
	return r;
}

/* ---- renaming it ---- */

static int rivals_refuse(const struct renaming *it, const struct table_table *other)
{
	const struct table_table *source = it->source.at->table;

	return cell_refuse(
		it->call, CELL_FAILED_PRECONDITION,
		"%s/%s and %s/%s both have rows; move the rows that you need into %s, and delete those of %s",
		source->store, source->name, other->store, other->name, source->name,
		other->name);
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

static int renaming_check(const struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table, *source = it->source.at->table;
	const char *ns = rules_engine.tables->ns;

	if (it->rival)
		return rivals_refuse(it, it->rival);
	if (it->target_has_rows)
		return rivals_refuse(it, wanted);
	if (strcmp(source->store, wanted->store) != 0)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"%s/%s belongs to another cell; see \"Moving to another store\" in db-macros(7)",
			source->store, source->name);
	if (source->shared || wanted->shared)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"other programs may share it; give its struct [[%s::renamed(from = \"%s\")]]",
			ns, source->name);
	if (table_mode_of(source) != it->mode)
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"%s is %s, not %s; deploy the new name first, and the new mode after it",
			source->name, table_mode_name(table_mode_of(source)),
			table_mode_name(it->mode));
	if (is_declared(it, source))
		return cell_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"%s is still a table of the program; deploy the new name first, and the new table after it",
			source->name);
	return 0;
}

/* Migrate the table NOW, so that it says the name of TO wherever it has that of FROM. */
static int name_replace(const struct renaming *it, const struct past *now,
			const struct table_table *from, const struct table_table *to)
{
	struct table_table name = *from;
	struct derived next = { 0 };
	int r;

	name.name = to->name;
	r = rename_derive(&next, now->table, from->name, &name, cell_arena(it->call),
			  cell_error_slot(it->call));
	if (r == 0)
		r = rules_table_change(it->call, it->in->program, now, *next.schema->told);
	schema_free(next.schema);
	return r;
}

static bool refers_to(const struct table_table *child, const struct table_table *parent)
{
	for (size_t i = 0; i < child->n_references; i++)
		if (strcmp(child->references[i].table, parent->name) == 0)
			return strcmp(child->name, parent->name) != 0;
	return false;
}

/* A build on this node has made the empty target, and has pointed references at it. */
static int target_drop(const struct renaming *it)
{
	const struct table_table *target = it->target.at->table;

	for (size_t i = 0; i < it->in->n_tables; i++) {
		struct history child = { 0 };
		struct past declared;
		int r = rules_past_decode(it->call, it->in->tables[i], &declared);

		if (r == 0 && strcmp(declared.table->store, target->store) == 0)
			r = rules_table_read(it->call, it->mode, target->store,
					     declared.table->name, &child);
		if (r == 0 && child.n && refers_to(child.at->table, target))
			r = name_replace(it, child.at, target, it->source.at->table);
		if (r < 0)
			return r;
	}
	return rules_engine.drop(it->call, rules_engine.self, it->mode, target->store,
				 target->name, true);
}

static int renaming_run(const struct renaming *it)
{
	int r = renaming_check(it);

	if (r == 0 && it->target.n)
		r = target_drop(it);
	if (r < 0)
		return r;
	return name_replace(it, it->source.at, it->source.at->table, it->wanted.table);
}

/* ---- gossip tables ---- */

/*
 * Nodes rename their copies one by one, and find each other's by the former name. The
 * program's declaration lacks that, so its start would take it away.
 */
static bool would_lose_former_name(const struct renaming *it)
{
	const struct table_table *now = it->target.n ? it->target.at->table : NULL;
	const char *item;

	if (it->mode != TABLE_GOSSIP || !now || *former_text(it->wanted.table) ||
	    rules_history_find(&it->target, it->wanted.version))
		return false;
	item = table_state_id(cell_arena(it->call), now->store, former_name(now));
	return item && strings_have(it->names->others, it->names->n_others, item);
}

/* Migrate the table as the start would, and give it the former name in that transaction. */
static int former_name_keep(const struct renaming *it)
{
	struct macro_provision_request request = { .program = it->in->program };
	struct table_table next = *it->wanted.table;

	if (!former_name_set(&next, former_name(it->target.at->table), cell_arena(it->call)))
		return no_memory(cell_error_slot(it->call), "table %s", next.name);
	return rules_declared_add(it->call, it->wanted.table, &request)
		       ?: rules_declared_add(it->call, &next, &request)
		       ?: rules_migrate(it->call, &request);
}

/* ---- all tables ---- */

static int table_match(struct renaming *it, struct ops_rename_reply *out)
{
	const struct table_table *wanted = it->wanted.table;
	int r = renaming_plan(it);

	if (r < 0 || (!it->source.n && !would_lose_former_name(it)))
		return r;
	if (it->source.n && !it->target_has_rows)
		out->would_start_empty |= it->target.n || !source_knows_version(it);
	r = cell_append(it->call, out->n_tables, out->tables, wanted->name);
	if (r < 0 || it->in->only_compare)
		return r;
	if (it->source.n)
		r = renaming_run(it)
			    ?: rules_table_read(it->call, it->mode, wanted->store,
						wanted->name, &it->target);
	if (r == 0 && would_lose_former_name(it))
		r = former_name_keep(it);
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

int rules_rename(struct cell_call *call, void *, const struct ops_rename_request *in,
		 struct ops_rename_reply *out)
{
	int r = rules_caller_check(call);

	for (size_t i = 0; r == 0 && i < in->n_tables; i++) {
		struct renaming it = { .call = call, .in = in };

		r = rules_past_decode(call, in->tables[i], &it.wanted);
		if (r < 0)
			return r;
		it.names = names_find(in, it.wanted.table);
		it.mode = table_mode_of(it.wanted.table);
		if (it.names && rules_may_declare(in->program, it.wanted.table) &&
		    in->of_all_nodes == (has_log(it.mode) || rules_engine_has_server()))
			r = table_match(&it, out);
	}
	return r;
}
