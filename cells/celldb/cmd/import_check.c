/*
 * Finds the rows that celldb would refuse, in advance. A row may rest on another row of
 * the same file. Those needs and all unique keys are written down, and compared at the end.
 */
#include "import.h"

#include "../storage/layout.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/row.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* A foreign key, and where it leads. */
struct parent {
	uint16_t column;
	struct db_table table; /* may be the one that is written */
	unsigned key;
	bool is_self;
};

struct db_check {
	const struct db_table *table;
	const bool *is_given; /* of each column: the row at hand names it */
	FILE *claims;
	uint64_t n_claims;
	uint8_t secret[crypto_shorthash_siphashx24_KEYBYTES];
	struct row_moment moment;
	const struct db_claim *unmet; /* to be explained; or NULL */
	size_t n_parents;
	struct parent parents[];
};

/* A row as celldb will store it. */
struct row {
	struct value *values;
	bool *is_unknown; /* of each column: only celldb will know its value */
	struct db_place place;
	uint64_t owner;
};

/* ---- the row by itself ---- */

bool db_lacks_serial(const struct db_table *table, const struct value *values)
{
	for (size_t i = 0; i < table->schema->n_columns; i++)
		if (table->schema->columns[i].told->serial && values[i].kind == VALUE_NULL)
			return true;
	return false;
}

/* Make ROW of GIVEN, with SERIAL in the place of the serial numbers that it lacks. */
static int finish(struct db_check *check, const struct value *given, int64_t serial,
		  struct row *row)
{
	const struct db_table *table = check->table;
	const struct schema *schema = table->schema;
	struct value *defaults = db_row_new(table);
	bool has_unknown = false;
	int r = db_defaults_fetch(table, check->is_given, DB_SCOPE_REQUIRED, defaults);

	if (r < 0)
		return r;
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];

		row->values[i] = given[i];
		if (given[i].kind != VALUE_NULL)
			continue;
		row->values[i] = defaults[i];
		row->is_unknown[i] = column->told->serial ||
				     db_is_left(table, check->is_given, i) ||
				     column->fallback == SCHEMA_FALLBACK_NOW ||
				     column->fallback == SCHEMA_FALLBACK_UUID;
		has_unknown |= row->is_unknown[i];
		if (column->told->serial ||
		    (db_is_number_key(column) && db_is_left(table, check->is_given, i)))
			row->values[i] = (struct value){ value_kind_of(column->told->type),
							 .integer = serial };
	}
	for (size_t i = 0; i < schema->n_columns; i++)
		row->is_unknown[i] |= has_unknown && schema->columns[i].computed;
	return row_finish(schema, row->values, false, &check->moment, cell_arena(table->call),
			  &table->command->error);
}

/* Whether another row can have the same values of KEY. */
static bool can_clash(const struct schema_key *key, const struct row *row)
{
	for (size_t i = 0; i < key->n; i++)
		if (row->is_unknown[key->columns[i]])
			return false;
	return key->is_unique && !row_key_has_null(key, row->values);
}

/* The primary key must fit into a key of the store: see storage/rows.c. */
static int lengths_check(const struct db_table *table, const struct value *values)
{
	const struct schema_key *key = &table->schema->keys[0];
	uint8_t bytes[CELL_STORE_KEY_MAX - LAYOUT_ROWS_SIZE];
	size_t len;

	return row_key(table->schema, key, values, key->n, false, bytes, sizeof bytes, &len,
		       &table->command->error);
}

/* ---- against other rows ---- */

/* ROW has, or needs, key KEY with VALUES. */
static int claim_make(const struct db_check *check, const struct row *row, unsigned key,
		      const struct value *values, bool is_need, struct db_claim *ret)
{
	const struct schema *schema = check->table->schema;
	const struct schema_key *columns = &schema->keys[key];
	struct cell_error *err = &check->table->command->error;
	size_t len = row_key_size(columns, values, columns->n, false);
	uint8_t *bytes = cell_arena_alloc(cell_arena(check->table->call), 1 + len);
	int r;

	if (!bytes)
		return cell_fail(err, -ENOMEM, "no memory for a key");
	bytes[0] = (uint8_t)key;
	r = row_key(schema, columns, values, columns->n, false, bytes + 1, len, &len, err);
	*ret = (struct db_claim){
		.owner = row->owner, .place = row->place, .key = key, .is_need = is_need
	};
	if (r < 0)
		return r;
	return crypto_shorthash_siphashx24(ret->digest, bytes, 1 + len, check->secret);
}

static int claim_write(struct db_check *check, const struct db_claim *claim)
{
	check->n_claims++;
	if (fwrite(claim, sizeof *claim, 1, check->claims) != 1)
		return db_scratch_fail(check->table->command);
	return 0;
}

enum { NEED_IS_UNMET = 1 };

/* ROW is right only if the file has a row with these VALUES of KEY. */
static int need(struct db_check *check, const struct row *row, unsigned key,
		const struct value *values)
{
	struct db_claim claim;
	int r = claim_make(check, row, key, values, true, &claim);

	if (r < 0)
		return r;
	if (!check->unmet)
		return claim_write(check, &claim);
	return memcmp(claim.digest, check->unmet->digest, DB_DIGEST_SIZE) ? 0 : NEED_IS_UNMET;
}

int db_stored_ask(const struct db_table *table, unsigned key, const struct value *values,
		  struct table_get_reply *ret)
{
	struct table_get_request in = { .table = &table->ref, .index = key };

	return db_index_encode(table, key, values, &in.key, &in.n_key)
		       ?: table_tables_get(table->call, &in, ret);
}

int db_stored_get(const struct db_table *table, unsigned key, const struct value *values,
		  struct table_get_reply *ret)
{
	*ret = (struct table_get_reply){ .found = false };
	if (table->info->rows == 0 && !table->info->n_uncounted)
		return 0;
	return db_stored_ask(table, key, values, ret);
}

/* A stored row that has ROW's value of a unique index must be replaced by the file. */
static int holder_check(struct db_check *check, const struct row *row, unsigned key)
{
	const struct db_table *table = check->table;
	const struct schema *schema = table->schema;
	struct cell_arena *arena = cell_arena(table->call);
	struct value *holder = db_row_new(table);
	struct table_get_reply stored;
	int r = db_stored_get(table, key, row->values, &stored);

	if (r < 0 || !stored.found)
		return r;
	r = db_row_decode(table, stored.row, stored.n_row, holder);
	if (r >= 0)
		r = need(check, row, 0, holder);
	if (r != NEED_IS_UNMET)
		return r;
	return command_fail(table->command, CELL_ALREADY_EXISTS,
			    "the %s with %s has %s already", table->info->name,
			    row_key_print(schema, schema->keys, holder, arena),
			    row_key_print(schema, &schema->keys[key], row->values, arena));
}

static int parent_check(struct db_check *check, const struct row *row,
			const struct parent *parent)
{
	const struct schema *schema = parent->table.schema;
	const struct schema_key *key = &schema->keys[parent->key];
	struct value *values = db_row_new(&parent->table);
	struct table_get_reply stored;
	int r;

	if (row->values[parent->column].kind == VALUE_NULL || row->is_unknown[parent->column])
		return 0;
	values[key->columns[0]] = row->values[parent->column];
	r = db_stored_get(&parent->table, parent->key, values, &stored);
	if (r < 0 || stored.found)
		return r;
	r = parent->is_self ? need(check, row, parent->key, values) : NEED_IS_UNMET;
	if (r != NEED_IS_UNMET)
		return r;
	return command_fail(check->table->command, CELL_FAILED_PRECONDITION,
			    "column '%s': no %s has %s",
			    check->table->schema->columns[parent->column].told->name,
			    parent->table.info->name,
			    row_key_print(schema, key, values,
					  cell_arena(check->table->call)));
}

static int keys_check(struct db_check *check, struct row *row)
{
	const struct schema *schema = check->table->schema;
	int r = lengths_check(check->table, row->values);

	for (unsigned i = 0; r == 0 && i < schema->n_keys; i++) {
		struct db_claim claim;

		if (!can_clash(&schema->keys[i], row))
			continue;
		r = claim_make(check, row, i, row->values, false, &claim);
		if (r == 0 && i == 0)
			row->owner = cell_load_u64(claim.digest);
		if (r == 0 && !check->unmet)
			r = claim_write(check, &claim);
		if (r == 0 && i > 0)
			r = holder_check(check, row, i);
	}
	return r;
}

int db_check_row(struct db_check *check, struct db_place place, const struct value *values)
{
	const struct db_table *table = check->table;
	struct row row = { db_row_new(table),
			   cell_arena_calloc(cell_arena(table->call),
					     table->schema->n_columns, sizeof(bool)),
			   place, place.row };
	int r = row.is_unknown ? finish(check, values, 1, &row) : -ENOMEM;

	/* A check may compare the serial number with another column. */
	if (r == CELL_FAILED_PRECONDITION && db_lacks_serial(table, values)) {
		table->command->error.code = 0;
		r = finish(check, values, INT32_MAX, &row);
	}
	if (r == 0)
		r = keys_check(check, &row);
	for (size_t i = 0; r == 0 && i < check->n_parents; i++)
		r = parent_check(check, &row, &check->parents[i]);
	return r;
}

int db_check_end(struct db_check *check, struct db_findings *ret)
{
	int r = db_claims_compare(check->claims, check->n_claims, ret);

	errno = -r;
	if (r < 0)
		return db_scratch_fail(check->table->command);
	return 0;
}

int db_check_unmet(struct db_check *check, const struct db_claim *unmet,
		   const struct value *values)
{
	int r;

	check->unmet = unmet;
	r = db_check_row(check, unmet->place, values);
	check->unmet = NULL;
	if (r < 0)
		return r;
	return command_fail(check->table->command, CELL_ABORTED,
			    "the table has changed during the check; try again");
}

/* ---- start and end ---- */

static int parent_open(struct parent *parent, const struct db_table *table,
		       const struct table_reference *reference)
{
	int r = db_table_open_in(&parent->table, table->command, table->engine,
				 table->info->store, reference->table);
	const struct schema *schema = parent->table.schema;

	if (r < 0)
		return r;
	parent->column = (uint16_t)schema_column_by_number(table->schema, reference->column);
	parent->is_self = strcmp(reference->table, table->info->name) == 0;
	for (; parent->key < schema->n_keys; parent->key++) {
		const struct schema_key *key = &schema->keys[parent->key];

		if (key->is_unique && key->n == 1 &&
		    (!*reference->ref_column ||
		     key->columns[0] == schema_column_by_name(schema, reference->ref_column)))
			return 0;
	}
	return command_fail(table->command, CELL_INTERNAL, "%s has no key for %s to refer to",
			    reference->table, table->info->name);
}

int db_check_open(struct db_check **ret, const struct db_gaps *gaps)
{
	const struct db_table *table = gaps->table;
	const struct table_table *declaration = table->schema->told;
	struct db_check *check = *ret =
		calloc(1, sizeof *check + declaration->n_references * sizeof *check->parents);
	int r;

	if (!check)
		return command_fail(table->command, -ENOMEM, "no memory for the check");
	check->table = table;
	check->is_given = gaps->is_given;
	check->n_parents = declaration->n_references;
	check->moment.now_us = (int64_t)clock_us(CLOCK_REALTIME);
	randombytes_buf(check->secret, sizeof check->secret);
	r = db_scratch_open(table->command, &check->claims);
	for (size_t i = 0; r == 0 && i < check->n_parents; i++)
		r = parent_open(&check->parents[i], table, &declaration->references[i]);
	return r;
}

void db_check_close(struct db_check *check)
{
	if (!check)
		return;
	for (size_t i = 0; i < check->n_parents; i++)
		db_table_done(&check->parents[i].table);
	if (check->claims)
		(void)fclose(check->claims);
	free(check);
}
