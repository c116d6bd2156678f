/* Own tables: from a library's description to a declaration, and to a struct cell_table. */
#include "own.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/table/own.h>
#include <sodium.h>

#define DIGEST_BYTES 32

struct opened {
	struct opened *next;
	const struct cell_own_table *own;
	struct cell_table table;
	struct cell_ref ref;
	struct cell_provision provision; /* without a body, it is another program's table */
	uint8_t digest[DIGEST_BYTES];
};

/* Of a process. */
struct owns {
	struct cell_arena arena;
	bool has_arena;
	struct opened *opened;
	struct task_lock opening;
	const struct cell_linked *const *begin, *const *end; /* that it serves; or NULL */
};

static void owns_end(void *state)
{
	struct owns *owns = state;

	if (owns->has_arena)
		cell_arena_deinit(&owns->arena);
}

static const struct cell_slot owns_slot = { .size = sizeof(struct owns),
					    .is_shared = true,
					    .on_end = owns_end };

static struct owns *owns_get(struct cell_call *call)
{
	struct owns *owns = cell_slot_get(call, &owns_slot);

	if (owns && !owns->has_arena) {
		cell_arena_init(&owns->arena, 0);
		owns->has_arena = true;
	}
	return owns;
}

/* --- the declaration: databases keep it, so a change here is a migration -------------- */

static struct table_column column_declare(const struct cell_column *column)
{
	static const enum table_column_type types[CELL_COLUMN_MESSAGE + 1] = {
		[CELL_COLUMN_BOOL] = TABLE_COLUMN_TYPE_BOOL,
		[CELL_COLUMN_INT32] = TABLE_COLUMN_TYPE_INT32,
		[CELL_COLUMN_UINT32] = TABLE_COLUMN_TYPE_UINT32,
		[CELL_COLUMN_INT64] = TABLE_COLUMN_TYPE_INT64,
		[CELL_COLUMN_UINT64] = TABLE_COLUMN_TYPE_UINT64,
		[CELL_COLUMN_FLOAT] = TABLE_COLUMN_TYPE_FLOAT,
		[CELL_COLUMN_DOUBLE] = TABLE_COLUMN_TYPE_DOUBLE,
		[CELL_COLUMN_TEXT] = TABLE_COLUMN_TYPE_TEXT,
		[CELL_COLUMN_BYTES] = TABLE_COLUMN_TYPE_BYTES,
		[CELL_COLUMN_BLOCK] = TABLE_COLUMN_TYPE_BYTES,
	};
	bool is_block = column->kind == CELL_COLUMN_BLOCK;
	bool is_now = column->flags & CELL_COLUMN_NOW;

	return (struct table_column){
		.number = column->number,
		.name = column->name,
		.type = column->flags & CELL_COLUMN_TIME ? TABLE_COLUMN_TYPE_TIME
							 : types[column->kind],
		.nullable = column->has_offset != UINT32_MAX && !is_now,
		.repeated = column->flags & CELL_COLUMN_REPEATED,
		.serial = column->flags & CELL_COLUMN_SERIAL,
		.secret = column->flags & CELL_COLUMN_SECRET,
		.length = is_block ? column->size : 0,
		.fixed = is_block,
		.fallback = is_now ? "now()" : "",
	};
}

static bool indexes_declare(const struct cell_table *table, struct cell_arena *arena,
			    struct table_table *told)
{
	struct table_index *indexes =
		cell_arena_calloc(arena, table->n_keys, sizeof *indexes);

	for (size_t i = 0; indexes && i < table->n_keys; i++) {
		const struct cell_table_key *key = &table->keys[i];
		uint32_t *numbers = cell_arena_calloc(arena, key->n, sizeof *numbers);

		if (!numbers)
			return false;
		for (size_t k = 0; k < key->n; k++)
			numbers[k] = table->columns[key->columns[k]].number;
		indexes[i] = (struct table_index){ .name = i ? key->name : "",
						   .n_columns = key->n,
						   .columns = numbers,
						   .unique = key->is_unique };
	}
	told->key = indexes;
	told->indexes = indexes ? indexes + 1 : NULL;
	told->n_indexes = table->n_keys - 1;
	return indexes != NULL;
}

static const char *schema_of(struct own_place place, const char *store,
			     struct cell_arena *arena)
{
	if (table_engine_has(place.engine, ENGINE_SCHEMAS))
		return own_schema(arena, store);
	return place.is_raft ? "replicate=raft" : "";
}

/* `at` is NULL without memory. */
static struct cell_bytes declaration_encode(const struct opened *opened,
					    struct own_place place, struct cell_arena *arena)
{
	const struct cell_table *table = &opened->table;
	const struct cell_own_table *own = opened->own;
	struct table_column *columns =
		cell_arena_calloc(arena, table->n_columns, sizeof *columns);
	const char *entries[3];
	struct table_table told = {
		.store = table->store,
		.name = table->name,
		.n_columns = table->n_columns,
		.columns = columns,
		.dropped = entries,
		.schema = schema_of(place, table->store, arena),
	};
	bool is_whole = columns && told.schema && indexes_declare(table, arena, &told);

	for (size_t i = 0; is_whole && i < table->n_columns; i++)
		columns[i] = column_declare(&table->columns[i]);
	if (own->reader)
		entries[told.n_dropped++] =
			cell_arena_printf(arena, GRANT_READER "%s", own->reader);
	if (own->writer)
		entries[told.n_dropped++] =
			cell_arena_printf(arena, GRANT_WRITER "%s", own->writer);
	if (place.is_raft)
		entries[told.n_dropped++] = FORMER_GUARD;
	for (size_t i = 0; i < told.n_dropped; i++)
		is_whole = is_whole && entries[i];
	return is_whole ? message_encode(arena, &table_table_type, &told)
			: (struct cell_bytes){ 0 };
}

/* --- opening --------------------------------------------------------------------------- */

/* In ARENA, with version 0. NULL without memory. */
static struct opened *opened_new(struct cell_arena *arena, const struct cell_own_table *own,
				 struct own_place place, const char *store)
{
	struct opened *opened = cell_arena_calloc(arena, 1, sizeof *opened);
	struct cell_column *columns =
		arena_copy(arena, own->columns, own->n_columns * sizeof *columns);

	if (!opened || !columns || !(store = cell_arena_strdup(arena, store)))
		return NULL;
	for (uint32_t i = 0; i < own->n_columns; i++)
		columns[i].number = i + 1;
	if (place.is_raft)
		columns[0].flags |= CELL_COLUMN_HAS_LEADER;
	opened->own = own;
	opened->ref.cell = place.engine->name;
	opened->table = (struct cell_table){ .ref = &opened->ref,
					     .store = store,
					     .name = own->name,
					     .row_size = own->row_size,
					     .columns = columns,
					     .n_columns = own->n_columns,
					     .keys = own->keys,
					     .n_keys = own->n_keys };
	return opened;
}

static int provision(struct cell_call *call, const struct opened *opened)
{
	return provision_all(call, &(const struct cell_linked *){ &opened->provision.linked },
			     1);
}

/* Declare it at its database. Returns it, or NULL with the error in CALL. */
static struct opened *opened_make(struct cell_call *call, struct cell_arena *arena,
				  const struct cell_own_table *own, struct own_place place,
				  const char *store)
{
	struct opened *opened = opened_new(arena, own, place, store);
	struct cell_bytes body =
		opened ? declaration_encode(opened, place, arena) : (struct cell_bytes){ 0 };

	if (!body.at) {
		(void)no_memory(cell_error_slot(call), "the table %s", own->name);
		return NULL;
	}
	(void)crypto_generichash(opened->digest, DIGEST_BYTES, body.at, body.len, NULL, 0);
	opened->table.version = cell_load_u64(opened->digest);
	opened->provision = (struct cell_provision){
		.linked = { CELL_LINKED_PROVISION, sizeof opened->provision },
		.ns = table_engine_namespace(place.engine),
		.cell = opened->ref.cell,
		.name = own->name,
		.digest = opened->digest,
		.body = body.at,
		.body_len = body.len,
	};
	return provision(call, opened) < 0 ? NULL : opened;
}

struct opening {
	struct owns *owns;
	const struct cell_own_table *own;
	const struct cell_linked *const *begin, *const *end;
};

/* A former outbox does not stop the program: health shows the entries that are left in it. */
static int home_of_outbox(struct cell_call *call, struct home *home)
{
	home->n_formers = 0;
	if (!call->root->rt->is_spawned)
		home->store =
			cell_arena_printf(cell_arena(call), "%s" OUTBOX_OUTSIDE, home->store);
	return home->store ? 0 : no_memory(cell_error_slot(call), "the outbox");
}

static int open_apart(struct cell_call *call, void *userdata)
{
	const struct opening *opening = userdata;
	struct owns *owns = opening->owns;
	const struct cell_arena_mark mark = cell_arena_mark(&owns->arena);
	struct own_place place = { 0 };
	struct opened *opened;
	struct home home;
	int r = home_find(call, opening->begin, opening->end, &home);

	if (r == 0 && strcmp(opening->own->name, OUTBOX_TABLE) == 0)
		r = home_of_outbox(call, &home);
	r = r ?: home_place(call, &home, opening->own->name, &place);
	if (r < 0)
		return r;
	opened = opened_make(call, &owns->arena, opening->own, place, home.store);
	if (!opened) {
		/* Only cell_own_table_of() may have used the arena meanwhile. */
		if (!owns->opened || !cell_arena_is_behind(&owns->arena, mark, owns->opened))
			cell_arena_rewind(&owns->arena, mark);
		return cell_error(call)->code;
	}
	opened->ref.linked = opening->begin;
	opened->ref.linked_end = opening->end;
	opened->next = owns->opened;
	owns->opened = opened;
	return 0;
}

static const struct cell_table *declared_find(const struct owns *owns,
					      const struct cell_own_table *own)
{
	for (const struct opened *at = owns->opened; at; at = at->next)
		if (at->own == own && at->provision.body)
			return &at->table;
	return NULL;
}

int cell_own_table_in(struct cell_call *call, const struct cell_linked *const *begin,
		      const struct cell_linked *const *end, const struct cell_own_table *own,
		      const struct cell_table **ret_table)
{
	struct opening opening = { owns_get(call), own, begin, end };
	struct owns *owns = opening.owns;
	int r;

	if (!owns)
		return -ENOMEM;
	*ret_table = declared_find(owns, own);
	if (*ret_table)
		return 0;
	r = task_lock_take(&owns->opening, call);
	if (r < 0)
		return call_refuse(call, r, "waiting for the table %s", own->name);
	if (!declared_find(owns, own))
		r = cell_call_apart(call, open_apart, &opening);
	task_lock_release(&owns->opening);
	*ret_table = declared_find(owns, own);
	return r;
}

int cell_own_table_of(struct cell_call *call, const struct cell_own_table *own,
		      const char *database, const char *store,
		      const struct cell_table **ret_table)
{
	const struct own_place place = { .engine = table_engine_of_cell(database) };
	struct owns *owns = owns_get(call);
	struct opened *at = owns ? owns->opened : NULL;

	if (!place.engine)
		return call_refuse(call, CELL_INVALID_ARGUMENT, "'%.40s' is no database",
				   database);
	while (at &&
	       (at->own != own || at->provision.body || strcmp(at->table.store, store) != 0 ||
		strcmp(at->ref.cell, database) != 0))
		at = at->next;
	if (!at && owns && (at = opened_new(&owns->arena, own, place, store))) {
		at->next = owns->opened;
		owns->opened = at;
	}
	if (!at)
		return no_memory(cell_error_slot(call), "the table %s", own->name);
	*ret_table = &at->table;
	return 0;
}

/* --- for the rest of libcell ------------------------------------------------------------ */

int own_provision_linked(struct cell_call *call, const struct cell_linked *const *begin,
			 const struct cell_linked *const *end)
{
	struct owns *owns = owns_get(call);
	const struct cell_table *table;
	int r = 0;

	if (!owns)
		return -ENOMEM;
	owns->begin = begin;
	owns->end = end;
	for (const struct cell_linked *const *at = begin; r == 0 && at != end; at++)
		if ((*at)->kind == CELL_LINKED_OWN)
			r = cell_own_table_in(call, begin, end, (const void *)*at, &table);
	return r;
}

int own_table_open(struct cell_call *call, const struct cell_own_table *own,
		   const struct cell_ref *ref, const struct cell_table **ret)
{
	const struct owns *owns = cell_slot_find(call, &owns_slot);
	const struct runtime *rt = call->root->rt;

	if (owns && owns->begin)
		return cell_own_table_in(call, owns->begin, owns->end, own, ret);
	if (rt->records || !ref)
		return cell_own_table_in(call, rt->records, rt->records_end, own, ret);
	return cell_own_table_in(call, ref->linked, ref->linked_end, own, ret);
}

static const struct opened *declared_next(const struct opened *at, const char *cell)
{
	while (at && (!at->provision.body || strcmp(at->ref.cell, cell) != 0))
		at = at->next;
	return at;
}

bool own_is_declared(const struct cell_call *call, const char *cell)
{
	const struct owns *owns = cell_slot_find(call, &owns_slot);

	return owns && declared_next(owns->opened, cell);
}

int own_provision_again(struct cell_call *call, const char *cell)
{
	const struct owns *owns = cell_slot_find(call, &owns_slot);
	const struct opened *at = owns ? owns->opened : NULL;
	int r = 0;

	for (; r == 0 && (at = declared_next(at, cell)); at = at->next)
		r = provision(call, at);
	return r;
}
