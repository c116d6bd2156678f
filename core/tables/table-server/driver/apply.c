/* Runs a commit on an engine that only stores rows. Pure. */
#include "apply.h"

#include <cell/internal/table/increment.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* ---- reads ---- */

int apply_scan(struct driver_txn *txn, struct reading *reading)
{
	struct driver_scan scan;
	int r;

	reading->env = txn->commit->env;
	reading->now_us = txn->commit->moment.now_us;
	scan = reading_begin(reading);
	r = txn->scan(txn, &scan, &reading->sink);
	return r == DRIVER_ENOUGH ? 0 : r;
}

/* A row that has expired is missing. */
static int check_read(struct driver_txn *txn, const struct driver_read *read)
{
	const struct driver_env *env = &txn->commit->env;
	const struct schema *schema = read->view->schema;
	struct driver_row row = { 0 };
	int r = txn->get(txn, read->view, &schema->keys[0], read->key, &row);

	if (r)
		return r;
	if (!row.values || reading_is_expired(schema, row.values, txn->commit->moment.now_us))
		row.version = 0;
	else
		r = driver_row_unseal(env, read->view, row.values, &row.values)
			    ?: reading_version(env, read->view, &row);
	if (r || row.version == read->version)
		return r;
	return cell_fail(env->err, CELL_ABORTED, "%s: a row has changed since it was read",
			 read->view->name);
}

static int check_range(struct driver_txn *txn, const struct driver_range *range)
{
	struct reading reading = { .scan = &range->scan, .has_mark = true };

	if (!range->query)
		return apply_scan(txn, &reading) ?: reading_check(&reading, range->mark);
	if (!txn->check_query)
		return cell_fail(txn->commit->env.err, CELL_UNIMPLEMENTED,
				 "this database has no queries");
	return txn->check_query(txn, range);
}

/* ---- writes ---- */

void apply_violate(struct driver_commit *commit, enum table_violation_kind kind,
		   const struct driver_view *view, const struct schema_key *key)
{
	const char **names = cell_arena_calloc(commit->env.arena, key->n + 1, sizeof *names);

	if (!names)
		return;
	for (size_t i = 0; i < key->n; i++)
		names[i] = personal_name_of(view->schema->told, key->columns[i]);
	commit->violation = (struct table_violation){
		.kind = kind, .table = view->name, .n_columns = key->n, .columns = names
	};
}

int apply_refuse_taken(struct driver_commit *commit, const struct driver_view *view,
		       const struct value *row, const struct schema_key *key)
{
	const struct driver_env *env = &commit->env;
	const struct schema *schema = view->schema;
	const char *text = row_key_print(schema, &schema->keys[0], row, env->arena);

	/* An adopted table may have indexes that are not declared. */
	if (!key)
		return cell_wrap(env->err, CELL_ALREADY_EXISTS, "%s with %s", view->name,
				 text);
	apply_violate(commit, TABLE_VIOLATION_KIND_UNIQUE, view, key);
	if (key == &schema->keys[0])
		return cell_fail(env->err, CELL_ALREADY_EXISTS, "%s with %s already exists",
				 view->name, text);
	return cell_fail(env->err, CELL_ALREADY_EXISTS, "%s with %s: another %s has %s",
			 view->name, text, view->name,
			 row_key_print(schema, key, row, env->arena));
}

/* The key of AFTER that another row has, or NULL. */
static const struct schema_key *taken_find(struct driver_txn *txn,
					   const struct driver_view *view,
					   const struct value *before,
					   const struct value *after)
{
	for (size_t i = 0; i < view->schema->n_keys; i++) {
		const struct schema_key *key = &view->schema->keys[i];
		struct driver_row other = { 0 };

		if ((i && !key->is_unique) || row_key_has_null(key, after) ||
		    (before && driver_key_compare(key, before, after) == 0))
			continue;
		if (txn->get(txn, view, key, after, &other) == 0 && other.values)
			return key;
	}
	return NULL;
}

static int row_write(struct driver_txn *txn, const struct driver_view *view,
		     struct value *before, struct value *after)
{
	const struct driver_env *env = &txn->commit->env;
	struct value *sealed_before = NULL, *sealed_after = NULL;
	const struct schema_key *taken = NULL;
	int r = before ? driver_row_seal(env, view, before, &sealed_before) : 0;

	if (!r && after)
		r = driver_row_seal(env, view, after, &sealed_after);
	if (!r)
		r = txn->write(txn, view, sealed_before, sealed_after, &taken);
	if (r != CELL_ALREADY_EXISTS || !after)
		return r;
	return apply_refuse_taken(txn->commit, view, after,
				  taken ?: taken_find(txn, view, before, after));
}

/* The owner's triggers must see only what the program has written. */
static int parking_check(struct driver_txn *txn, const struct net_step *step)
{
	bool sees_updates = false;
	int r;

	if (!step->is_parking || !txn->triggers_name)
		return 0;
	r = txn->triggers_name(txn, step->view, FIRING_UPDATE, NULL, &sees_updates);
	if (r || !sees_updates)
		return r;
	return cell_fail(txn->commit->env.err, CELL_FAILED_PRECONDITION,
			 "a trigger of %s would see " NET_PARKING_TEXT, step->view->name);
}

/* An older program may lack the `has_x` of a list. Its empty list leaves a NULL as it is. */
static void null_lists_keep(const struct driver_commit *commit, const struct net_step *step)
{
	const struct table_write *write = step->write->told;
	const struct schema *known = commit->known[write->table]->schema;

	for (size_t i = 0; i < step->view->schema->n_columns; i++) {
		const struct table_column *column = step->view->columns[i].told;
		const int at = schema_column_by_number(known, column->number);

		if (!column_is_optional_list(column) || step->stored[i].kind != VALUE_NULL ||
		    step->after[i].len)
			continue;
		if (at >= 0 && column_is_optional_list(known->columns[at].told))
			continue;
		if (!write_is_patch(write) || !patch_has(write, column->number))
			step->after[i] = step->stored[i];
	}
}

static int step_make(struct net_engine *engine, const struct net_step *step)
{
	struct driver_txn *txn = engine->txn;
	struct value *after = step->after;
	int r = parking_check(txn, step);

	if (r)
		return r;
	txn->told = step->write ? step->write->told : NULL;
	txn->stored = NULL;
	if (step->write && step->stored && step->after &&
	    schema_optional_list(step->view->schema))
		null_lists_keep(txn->commit, step);
	/* A new row does not inherit what other programs have stored beside our columns. */
	if (step->is_replaced)
		r = row_write(txn, step->view, step->stored, NULL)
			    ?: row_write(txn, step->view, NULL, step->after);
	else
		r = row_write(txn, step->view, step->stored, step->after);
	if (r || step->is_parking)
		return r;
	if (txn->stored)
		r = driver_row_unseal(&txn->commit->env, step->view, txn->stored, &after);
	return r
		       ?: driver_commit_record(txn->commit, step->write, step->view,
					       step->before, after);
}

int driver_apply(struct driver_txn *txn)
{
	struct driver_commit *commit = txn->commit;
	int r = 0;

	commit->n_changes = 0;
	commit->violation = (struct table_violation){ 0 };
	for (size_t i = 0; !r && i < commit->in->n_reads; i++)
		r = check_read(txn, &commit->reads[i]);
	for (size_t i = commit->in->n_ranges; !r && i-- > 0;)
		r = check_range(txn, &commit->ranges[i]);
	if (r)
		return r;
	return net_apply(&(struct net_engine){ .txn = txn, .step = step_make });
}
