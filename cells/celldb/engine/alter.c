#include "alter.h"

#include "../storage/mark.h"
#include "alter_rename.h"
#include "alter_rows.h"
#include "shared_key.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/interim.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/rules.h>
#include <macro.cell.h>
#include <stdio.h>
#include <string.h>

/* ---- saying what is wrong
 * ------------------------------------------------------------------- */

static void refuse(struct alter *alter, const char *member, const char *macro,
		   const char *text, const char *note)
{
	struct alter_refusal **last = &alter->report->refusals;
	struct alter_refusal *refusal = cell_arena_calloc(alter->arena, 1, sizeof *refusal);

	if (!refusal)
		return;
	refusal->text = cell_arena_strdup(alter->arena, text);
	refusal->note = cell_arena_strdup(alter->arena, note);
	refusal->member = cell_arena_strdup(alter->arena, member);
	refusal->macro = cell_arena_strdup(alter->arena, macro);
	if (!refusal->text || !refusal->note || !refusal->member || !refusal->macro)
		return;
	while (*last)
		last = &(*last)->next;
	*last = refusal;
}

static void on_refused(void *userdata, const struct migration_step *step, const char *text,
		       const char *note)
{
	struct alter *alter = userdata;

	refuse(alter, step->member, step->macro, text, note);
}

static int report_changes(struct alter *alter, struct cell_error *err)
{
	struct alter_report *report = alter->report;

	report->changes =
		cell_arena_calloc(alter->arena, alter->migration.n_steps + 1, sizeof(char *));
	if (!report->changes)
		return no_memory(err, "a change of a table");
	if (alter->renamed)
		report->changes[report->n_changes++] = alter->renamed;
	for (size_t i = 0; i < alter->migration.n_steps; i++) {
		const char *text = migration_print(&alter->migration,
						   &alter->migration.steps[i], alter->arena);

		if (!text)
			return no_memory(err, "a change of a table");
		report->changes[report->n_changes++] = text;
	}
	return 0;
}

/* ---- what must be so whatever rows there are
 * ---------------------------------------------------- */

static const struct schema *schema_of(const struct alter *alter, const char *table)
{
	const struct catalog_table *other;

	if (strcmp(table, alter->after.name) == 0)
		return alter->after.schema;
	other = catalog_by_name(alter->engine->view.catalog, alter->after.is_shared,
				alter->after.store, table);
	return other ? other->schema : NULL;
}

/*
 * The column that is referred to: alone in the key, or in a unique index. -1: there is none.
 */
static int target_of(const struct schema *schema, const char *column)
{
	int i = *column ? schema_column_by_name(schema, column)
			: (schema->keys[0].n == 1 ? schema->keys[0].columns[0] : -1);

	for (size_t k = 0; i >= 0 && k < schema->n_keys; k++)
		if (schema->keys[k].n == 1 && schema->keys[k].columns[0] == i &&
		    (k == 0 || schema->keys[k].is_unique))
			return i;
	return -1;
}

static void reference_refuse(struct alter *alter, const char *member, const char *table)
{
	const struct catalog_table *renamed =
		catalog_renamed_from(alter->engine->view.catalog, alter->after.is_shared,
				     alter->after.store, table);
	char text[256], note[128] = "declare it before this one";

	(void)snprintf(text, sizeof text, "there is no table '%s' in store '%s' to refer to",
		       table, alter->after.store);
	if (renamed)
		(void)snprintf(note, sizeof note, "it is called '%s' now", renamed->name);
	refuse(alter, member, "ref", text, note);
}

static void reference_check(struct alter *alter, const struct table_reference *declaration)
{
	const struct schema *mine = alter->after.schema,
			    *theirs = schema_of(alter, declaration->table);
	const struct table_column *column = NULL;
	int i = schema_column_by_number(mine, declaration->column), target;
	char text[256];

	if (i >= 0)
		column = mine->columns[i].told;
	if (!column)
		return;
	if (!theirs) {
		reference_refuse(alter, column->name, declaration->table);
		return;
	}
	target = target_of(theirs, declaration->ref_column);
	if (target < 0) {
		(void)snprintf(text, sizeof text,
			       "'%s' has no column%s%s that is unique by itself",
			       declaration->table, *declaration->ref_column ? " " : "",
			       declaration->ref_column);
		refuse(alter, column->name, "ref", text,
		       "a reference must point to a key or a unique column");
	} else if (value_kind_of(theirs->columns[target].told->type) !=
		   value_kind_of(column->type)) {
		(void)snprintf(text, sizeof text, "'%s' is %s, and %s.%s is %s", column->name,
			       schema_type_print(column, alter->arena), declaration->table,
			       theirs->columns[target].told->name,
			       schema_type_print(theirs->columns[target].told, alter->arena));
		refuse(alter, column->name, "ref", text, "");
	}
}

/* What others refer to stays. */
static void referrers_check(struct alter *alter)
{
	int key = target_of(alter->after.schema, "");

	for (size_t i = 0; alter->before && i < alter->before->n_referrers; i++) {
		const struct catalog_reference *reference = alter->before->referrers[i];
		const struct table_column *column =
			alter->before->schema->columns[reference->parent_column].told;
		char text[256];

		/* A reference that names no column follows the key, whatever it is called. */
		if (reference->child == alter->before ||
		    target_of(alter->after.schema, column->name) >= 0 ||
		    (!*reference->declaration->ref_column && key >= 0 &&
		     alter->after.schema->columns[key].told->number == column->number))
			continue;
		(void)snprintf(
			text, sizeof text,
			"%s.%s refers to '%s', so that column must remain and stay unique",
			reference->child->name,
			reference->child->schema->columns[reference->column].told->name,
			column->name);
		refuse(alter, "", "table", text, "");
	}
}

int alter_may(const struct engine *engine, const struct catalog_table *table,
	      struct cell_error *err)
{
	const struct participant *other = participants_first(engine->participants);
	char name[64];

	for (; other; other = other->next)
		for (size_t i = 0; i < other->record.n_changes; i++)
			if (other->record.changes[i].table == table->id)
				return cell_fail(
					err, CELL_ABORTED,
					"table '%s' is locked by %s, which is not decided",
					table->name, participant_name(other, name));
	return 0;
}

/* ---- indexes
 * -------------------------------------------------------------------------------- */

/* Whether entries of OLD are what an index of these columns has. */
static bool serves(const struct alter *alter, const struct schema_key *old,
		   const struct schema_key *key)
{
	const struct schema *before = alter->before->schema, *after = alter->after.schema;

	if (old->n != key->n || old->is_unique != key->is_unique ||
	    old->descending != key->descending)
		return false;
	for (size_t i = 0; i < key->n; i++) {
		const struct table_column *was = before->columns[old->columns[i]].told;
		const struct table_column *is = after->columns[key->columns[i]].told;

		if (was->number != is->number ||
		    value_kind_of(was->type) != value_kind_of(is->type))
			return false;
	}
	return true;
}

static int indexes_plan(struct alter *alter, struct cell_error *err)
{
	struct catalog_index *indexes;
	size_t n;

	if (catalog_wants(alter->after.schema, alter->arena, &indexes, &n) < 0)
		return no_memory(err, "a change of a table");
	alter->is_new = cell_arena_calloc(alter->arena, n, sizeof *alter->is_new);
	if (!alter->is_new)
		return no_memory(err, "a change of a table");
	alter->after.next_index = alter->before ? alter->before->next_index : 1;
	for (size_t i = 1; i < n; i++) {
		for (size_t j = 1; alter->before && j < alter->before->n_indexes; j++)
			if (serves(alter, &alter->before->indexes[j].key, &indexes[i].key))
				indexes[i].id = alter->before->indexes[j].id;
		if (indexes[i].id)
			continue;
		if (alter->after.next_index == UINT16_MAX)
			return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
					 "'%s' has had %u indexes", alter->after.name,
					 UINT16_MAX);
		indexes[i].id = alter->after.next_index++;
		alter->is_new[i] = alter->has_new = true;
	}
	alter->after.indexes = indexes;
	alter->after.n_indexes = n;
	return 0;
}

/* Entries of indexes that nobody wants any more. */
static int indexes_drop(struct alter *alter, struct cell_error *err)
{
	int r = 0;

	for (size_t i = 1; r == 0 && alter->before && i < alter->before->n_indexes; i++) {
		bool is_kept = false;
		struct layout_key begin;

		for (size_t j = 1; j < alter->after.n_indexes; j++)
			is_kept = is_kept ||
				  alter->after.indexes[j].id == alter->before->indexes[i].id;
		layout_index(&begin, alter->before->id, alter->before->indexes[i].id);
		if (is_kept)
			continue;
		if (alter->is_sliced) {
			r = backfill_remove(alter->engine, alter->before->id,
					    alter->before->indexes[i].id, alter->arena, err);
			continue;
		}
		r = alter_rows_expect(alter->engine, alter->before, err);
		if (r == 0)
			r = alter_drop(alter->engine, &begin, err);
	}
	return r;
}

/* ---- what is kept of it
 * ---------------------------------------------------------------------- */

static int record_write(struct alter *alter, struct cell_error *err)
{
	const struct catalog_table *after = &alter->after;
	struct record_index *indexes =
		cell_arena_calloc(alter->arena, after->n_indexes, sizeof *indexes);
	struct record_table record = { .is_shared = after->is_shared,
				       .log_from = after->log_from,
				       .next_index = after->next_index,
				       .n_indexes = after->n_indexes - 1,
				       .indexes = indexes };
	struct cell_store_bytes bytes;
	struct layout_key key;

	if (!indexes)
		return no_memory(err, "a change of a table");
	memcpy(record.digest, after->schema->digest, LAYOUT_DIGEST);
	for (size_t i = 1; i < after->n_indexes; i++) {
		const struct schema_key *columns = &after->indexes[i].key;
		uint32_t *numbers =
			cell_arena_calloc(alter->arena, columns->n, sizeof *numbers);

		if (!numbers)
			return no_memory(err, "a change of a table");
		for (size_t j = 0; j < columns->n; j++)
			numbers[j] = catalog_key_column(after->schema, columns, j);
		indexes[i - 1] = (struct record_index){ .id = after->indexes[i].id,
							.is_unique = columns->is_unique,
							.n = (uint16_t)columns->n,
							.columns = numbers };
	}
	bytes = record_table_encode(&record, alter->arena);
	if (!bytes.at)
		return no_memory(err, "a change of a table");
	layout_table(&key, after->id);
	return cell_store_put(&alter->engine->txn, layout_bytes(&key), bytes, err);
}

static int version_write(struct alter *alter, struct cell_error *err)
{
	struct layout_key key;

	layout_version(&key, alter->after.id, alter->after.schema->digest);
	return cell_store_put(&alter->engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ alter->body, alter->body_len }, err);
}

int alter_write(struct alter *alter, struct cell_error *err)
{
	int r;

	alter->engine->grows = true;
	engine_alter(alter->engine, alter->after.id);
	r = indexes_drop(alter, err);
	if (r == 0)
		r = version_write(alter, err);
	if (r < 0)
		return r;
	return record_write(alter, err);
}

/* ---- all of it ---- */

static int plan(struct alter *alter, struct cell_error *err)
{
	const struct schema *after = alter->after.schema;
	int r = 0;

	if (migration_plan(&alter->migration, alter->before ? alter->before->schema : NULL,
			   after, &alter->lineage, alter->arena) < 0)
		return no_memory(err, "a change of a table");
	for (size_t i = 0; i < after->told->n_references; i++)
		reference_check(alter, &after->told->references[i]);
	referrers_check(alter);
	if (alter->report->refusals)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "%s",
				 alter->report->refusals->text);
	if (alter->before && !alter->only_backfill)
		r = alter_may(alter->engine, alter->before, err);
	if (r < 0)
		return r;
	return indexes_plan(alter, err);
}

static int judge(struct alter *alter, struct cell_error *err)
{
	int r = migration_judge(&alter->migration, "db", on_refused, alter);

	if (r < 0)
		return cell_fail(err, r, "%s",
				 alter->report->refusals
					 ? alter->report->refusals->text
					 : "this change of the table is not possible");
	if (alter->row_error.code) {
		refuse(alter, "", "table", alter->row_error.text,
		       "an existing row does not fit the new declaration");
		*err = alter->row_error;
		return alter->row_error.code;
	}
	return 0;
}

static int carry_out(struct alter *alter, struct cell_error *err)
{
	int r = alter_fill(alter, err);

	if (r == 0)
		r = judge(alter, err);
	if (r == 0)
		r = report_changes(alter, err);
	if (r < 0 || alter->only_check)
		return r;
	return alter_write(alter, err);
}

/* The table as it will be, but for its indexes. */
static int after_make(struct alter *alter, struct cell_error *err)
{
	struct engine *engine = alter->engine;
	struct catalog_table *after = &alter->after;
	int r = catalog_stored_schema(&alter->stored, after->schema, err);

	if (r == 0 && alter->stored)
		r = shared_key_demand(engine, err);
	if (r < 0)
		return r;
	after->stored = alter->stored ? alter->stored : after->schema;
	after->has_sealed = alter->stored != NULL;
	after->log_from = alter->before ? alter->before->log_from : engine->meta.version;
	after->id = alter->before ? alter->before->id : engine->meta.next_table;
	for (size_t i = 0; i < after->schema->n_columns; i++)
		if (after->schema->columns[i].fallback == SCHEMA_FALLBACK_UUID)
			after->has_uuid = true;
	if (!alter->before && !alter->only_check)
		engine->meta.next_table++;
	return 0;
}

/* The table is to become alter->older, if there is one. */
static void after_replace(struct alter *alter)
{
	if (!alter->older.schema)
		return;
	alter->after.schema = alter->older.schema;
	alter->body = alter->older.body;
	alter->body_len = alter->older.len;
}

/* A deploy has announced the declaration: the old version keeps what it drops. */
static int interim_begin(struct alter *alter, struct cell_error *err)
{
	int r = 0;

	if (interim_derive(&alter->older, alter->before->schema, alter->after.schema,
			   alter->arena) < 0)
		return no_memory(err, "a change of a table");
	alter->after.id = alter->before->id;
	if (alter->older.schema && !alter->only_check)
		r = version_write(alter, err);
	after_replace(alter);
	return r;
}

/* A declaration that the table has had before is being compiled. */
static int go_back(struct alter *alter, bool *ret_is_change, struct cell_error *err)
{
	struct migration migration;

	if (migration_plan(&migration, alter->before->schema, alter->after.schema,
			   &alter->lineage, alter->arena) < 0 ||
	    migration_go_back(&migration, alter->renamed != NULL, alter->arena, ret_is_change,
			      &alter->older) < 0)
		return no_memory(err, "a change of a table");
	after_replace(alter);
	return 0;
}

static int change_make(struct alter *alter, struct cell_error *err)
{
	int r = after_make(alter, err);

	if (r == 0)
		r = plan(alter, err);
	if (r < 0)
		return r;
	return carry_out(alter, err);
}

/* An older program starts: the table stays as it is. */
static int coexist(struct alter *alter, const struct catalog_peer *peer,
		   struct cell_error *err)
{
	const struct rules_pair pair = { .wanted = alter->after.schema,
					 .now = alter->before->schema };
	const char *member;
	int r = migration_coexists(pair.wanted, pair.now, &member, err);

	/* The owner checks a version. Its deploy will give the table its earlier rules. */
	if (r < 0 && peer->is_owner && alter->together && alter->together->only_check)
		alter->older = rules_restore_alone(pair, alter->arena);
	if (alter->older.schema) {
		after_replace(alter);
		r = catalog_lineage(alter->before, &alter->engine->txn, alter->arena,
				    &alter->lineage, err);
		return r ?: change_make(alter, err);
	}
	if (r < 0)
		refuse(alter, member, "table", err->text, "");
	return r;
}

bool alter_is_together(const struct alter *alter, const char *name)
{
	for (size_t i = 0; alter->together && i < alter->together->n_declared; i++)
		if (rename_is_declared(&alter->together->declared[i], alter->after.store,
				       name, alter->arena))
			return true;
	return false;
}

/* The table of the former name must be free to become this one. */
static int former_check(struct alter *alter, bool is_known, struct cell_error *err)
{
	const struct table_table *declaration = alter->after.schema->told;
	const struct catalog_table *former = alter_source(alter);
	char note[384] = RENAME_STILL_NOTE;

	if (*former_name(declaration) && alter_is_together(alter, former_name(declaration))) {
		(void)cell_fail(err, CELL_FAILED_PRECONDITION, RENAME_STILL_TEXT,
				former_name(declaration));
	} else if (former && former != alter->before && !is_known) {
		bool is_move = *former_path(declaration);

		(void)cell_fail(err, CELL_FAILED_PRECONDITION,
				"table '%s' cannot become '%s%s%s', which exists already",
				former_text(declaration), is_move ? declaration->store : "",
				is_move ? "/" : "", declaration->name);
		(void)snprintf(note, sizeof note,
			       "to keep the rows of '%s', drop the other: cell db drop %s/%s",
			       former_text(declaration), declaration->store,
			       declaration->name);
	} else {
		return 0;
	}
	refuse(alter, "", "renamed", err->text, note);
	return CELL_FAILED_PRECONDITION;
}

/* Give the table that the declaration means its name, and read its lineage. */
static int before_prepare(struct alter *alter, struct cell_error *err)
{
	int r = 0;

	if (alter_is_renaming(alter)) {
		alter->renamed = rename_print(alter->before->schema->told,
					      alter->after.schema->told, alter->arena);
		if (alter->renamed)
			r = alter_rename(alter, err);
		else
			r = no_memory(err, "a change of a table");
	}
	if (r < 0)
		return r;
	return catalog_lineage(alter->before, &alter->engine->txn, alter->arena,
			       &alter->lineage, err);
}

/* Neither of its names may belong to a table that moves, or has moved. */
static int marks_check(struct alter *alter, const struct catalog_peer *peer,
		       struct cell_error *err)
{
	const char *names[] = { alter->after.name, former_name(alter->after.schema->told) };
	int r = 0;

	for (size_t i = 0; r == 0 && i < 2 && *names[i]; i++) {
		const struct move_mark *mark;

		r = mark_get(&alter->engine->txn, alter->after.store, names[i], alter->arena,
			     &mark, err);
		if (r == 0)
			r = mark_check(mark, peer, err);
	}
	return r;
}

static int alter_with(struct alter *alter, const struct catalog_peer *peer,
		      struct cell_error *err)
{
	const uint8_t *digest = alter->after.schema->digest;
	bool is_known, is_change = true;
	int r = 0;

	if (!alter->before)
		r = alter_find_elsewhere(alter, peer, err);
	if (r == ALTER_ELSEWHERE)
		return 0;
	if (r < 0)
		return r;
	if (alter->before && table_is_custom(alter->before->schema->told) !=
				     table_is_custom(alter->after.schema->told))
		return cell_fail(err, CELL_FAILED_PRECONDITION, TABLE_CUSTOM_CHANGE_TEXT,
				 alter->before->name,
				 table_replicate_name(alter->before->schema->told),
				 table_replicate_name(alter->after.schema->told),
				 alter->before->store, alter->before->name);
	is_known = alter->before &&
		   catalog_by_digest(alter->engine->view.catalog, alter->before->id, digest);
	r = former_check(alter, is_known, err);
	if (r < 0 ||
	    (is_known && !memcmp(digest, alter->before->schema->digest, LAYOUT_DIGEST)))
		return r;
	if (is_known && !alter->is_compiling)
		return coexist(alter, peer, err);
	/* A rename may rewrite rows. */
	if (alter->only_backfill && (!alter->before || alter_is_renaming(alter)))
		return 0;
	if (alter->before)
		r = before_prepare(alter, err);
	if (r == 0 && is_known)
		r = go_back(alter, &is_change, err);
	else if (r == 0 && alter->before &&
		 interim_is_due(alter->before->schema, alter->after.schema))
		r = interim_begin(alter, err);
	if (r < 0 || !is_change)
		return r;
	return change_make(alter, err);
}

static int alter_run(struct alter *alter, const struct catalog_peer *peer,
		     struct cell_error *err)
{
	struct catalog_table *after = &alter->after;
	struct schema *schema;
	int r = schema_new(&schema, alter->body, alter->body_len, err);

	*alter->report = (struct alter_report){ 0 };
	if (r == 0 && table_is_external(schema->told)) {
		schema_free(schema);
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "celldb has no external tables");
	}
	if (r == 0) {
		after->schema = schema;
		after->name = schema->told->name;
		after->store = schema->told->store;
		after->is_shared = schema->told->shared;
		alter->before = catalog_by_name(alter->engine->view.catalog, after->is_shared,
						after->store, after->name);
		if (catalog_may_use(peer, after->store, after->name, after->is_shared) ||
		    alter->is_compiling)
			r = marks_check(alter, peer, err) ?: alter_with(alter, peer, err);
		else
			r = cell_fail(err, CELL_PERMISSION_DENIED,
				      "'%s' may not declare tables of store '%s'", peer->cell,
				      after->store);
	}
	if (r < 0 && !alter->report->refusals)
		refuse(alter, "", "table", err->text, "");
	schema_free(alter->stored);
	schema_free(alter->older.schema);
	if (after->schema)
		schema_free(schema);
	return r;
}

int alter_table(struct engine *engine, const struct catalog_peer *peer, const uint8_t *body,
		size_t len, const struct macro_provision_request *together, bool only_check,
		struct alter_report *report, struct cell_arena *arena, struct cell_error *err)
{
	struct alter alter = { .engine = engine,
			       .arena = arena,
			       .report = report,
			       .body = body,
			       .body_len = len,
			       .together = together,
			       .only_check = only_check,
			       .is_compiling = strcmp(peer->cell, ALTER_COORDINATOR) == 0 };

	return alter_run(&alter, peer, err);
}

int alter_plan_backfill(struct engine *engine, const struct catalog_peer *peer,
			struct cell_bytes body, struct alter_report *report,
			struct cell_arena *arena, struct cell_error *err)
{
	struct alter alter = { .engine = engine,
			       .arena = arena,
			       .report = report,
			       .body = body.at,
			       .body_len = body.len,
			       .only_check = true,
			       .only_backfill = true };
	int r = alter_run(&alter, peer, err);

	/* The migration itself gives all other refusals. */
	return alter.is_sliced ? r : 0;
}

int alter_add_past(struct engine *engine, const struct catalog_table *table,
		   const struct table_table *declaration, struct cell_arena *arena,
		   struct cell_error *err)
{
	struct cell_bytes body = message_encode(arena, &table_table_type, declaration);
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct layout_key key;
	int r;

	if (!body.at)
		return no_memory(err, "a declaration");
	r = schema_new(&schema, body.at, body.len, err);
	if (r < 0 || !table)
		return r;
	engine_alter(engine, table->id);
	layout_version(&key, table->id, schema->digest);
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ body.at, body.len }, err);
}
