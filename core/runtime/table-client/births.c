#include <cell/internal/table/births.h>

#include "tables.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/increment.h>
#include <cell/personal.h>
#include <inttypes.h>
#include <stdlib.h>

/* Sorted hashes of primary keys. */
struct key_set {
	uint64_t *hashes;
	size_t n;
};

/* One table in one commit. */
struct listing {
	struct cell_call *call;
	const struct cell_table *table;
	const struct subject_table *subjects;
	struct key_set present; /* the commit fails if one of these rows has gone */
	struct key_set deleted;
	size_t n_writes;
};

/* --- encoded rows --- */

static struct part field_find(struct cell_bytes row, uint32_t number)
{
	return part_find(&(struct part){ .at = row.at, .end = row.at + row.len }, number);
}

static uint64_t key_hash(const struct listing *it, const uint8_t *row, size_t len)
{
	const struct table_index *key = it->subjects->declared->key;
	uint64_t hash = FNV64_BASIS;

	for (size_t i = 0; key && i < key->n_columns; i++) {
		const struct part field =
			field_find((struct cell_bytes){ .at = row, .len = len },
				   key->columns[i]);

		hash = fnv64(hash, field.start, (size_t)(field.end - field.start));
	}
	return hash;
}

static const char *subject_print(const struct subject_table *table, const struct part *id,
				 struct cell_arena *arena)
{
	switch (table->id->type) {
	case TABLE_COLUMN_TYPE_TEXT:
		return cell_arena_printf(arena, "%s:%.*s", table->kind, (int)part_len(id),
					 (const char *)id->at);
	case TABLE_COLUMN_TYPE_INT32:
		return cell_arena_printf(arena, "%s:%" PRId32, table->kind,
					 (int32_t)id->value);
	case TABLE_COLUMN_TYPE_INT64:
		return cell_arena_printf(arena, "%s:%" PRId64, table->kind,
					 (int64_t)id->value);
	default: return cell_arena_printf(arena, "%s:%" PRIu64, table->kind, id->value);
	}
}

static int birth_add(struct cell_call *call, const struct subject_table *table,
		     const struct part *id, struct personal_births *births)
{
	const char *subject = subject_print(table, id, cell_arena(call));

	if (!subject)
		return no_memory(cell_error_slot(call), "a subject");
	if (!id->field || !cell_personal_is_subject(subject))
		return 0;
	return cell_append(call, births->n, births->subjects, subject);
}

/* No second person gets a UUID. */
static bool needs_notes(const struct subject_table *table)
{
	return table && table->id->type != TABLE_COLUMN_TYPE_BYTES;
}

/* --- what the commit itself tells --- */

static int hash_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static void set_sort(struct key_set *set)
{
	if (set->n)
		qsort(set->hashes, set->n, sizeof *set->hashes, hash_compare);
}

static bool set_has(const struct key_set *set, uint64_t hash)
{
	return set->n && bsearch(&hash, set->hashes, set->n, sizeof hash, hash_compare);
}

static bool write_deletes(const struct table_write *write)
{
	return write->kind == TABLE_WRITE_KIND_DELETE ||
	       write->kind == TABLE_WRITE_KIND_REMOVE;
}

static int sets_fill(struct listing *it, const struct table_commit_request *request,
		     uint32_t number)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < request->n_reads; i++) {
		const struct table_row_read *read = &request->reads[i];

		if (read->table == number && read->version)
			r = cell_append(it->call, it->present.n, it->present.hashes,
					key_hash(it, read->key, read->n_key));
	}
	for (size_t i = 0; r == 0 && i < request->n_writes; i++) {
		const struct table_write *write = &request->writes[i];

		it->n_writes += write->table == number;
		if (write->table == number && write_deletes(write))
			r = cell_append(it->call, it->deleted.n, it->deleted.hashes,
					key_hash(it, write->row, write->n_row));
	}
	set_sort(&it->present);
	set_sort(&it->deleted);
	return r;
}

/* --- births --- */

/* Whether the database has the subject ID in the row whose key has HASH. */
static int row_look_up(const struct listing *it, const struct part *id, uint64_t hash,
		       bool *ret_is_present)
{
	const struct cell_arena_mark mark = cell_mark(it->call);
	const struct table_table_ref ref = table_ref_of(it->table);
	const struct table_get_request get = { .table = &ref,
					       .index = it->subjects->index,
					       .key = id->start,
					       .n_key = (size_t)(id->end - id->start) };
	struct table_get_reply old;
	const int r = tables_invoke(it->call, it->table, &table_tables_methods[TABLES_GET],
				    &get, &old);

	if (r < 0)
		return r;
	*ret_is_present = old.found && key_hash(it, old.row, old.n_row) == hash;
	cell_rewind(it->call, mark);
	return 0;
}

static int write_list(const struct listing *it, const struct table_write *write,
		      struct table_births *births)
{
	const struct cell_bytes row = write_key(write);
	const struct part id = field_find(row, it->subjects->id->number);
	const uint64_t hash = key_hash(it, row.at, row.len);
	const bool is_insert = write->kind == TABLE_WRITE_KIND_INSERT;
	const bool may_create = is_insert || write->kind == TABLE_WRITE_KIND_PUT;
	bool is_present = false;
	int r;

	if (!id.field)
		return 0;
	if ((may_create && set_has(&it->deleted, hash)) || (is_insert && it->n_writes > 1))
		return birth_add(it->call, it->subjects, &id, &births->expected);
	/* An update can change the id, unless that is the key. */
	if (it->subjects->index == 0 && (!may_create || set_has(&it->present, hash)))
		return 0;
	r = row_look_up(it, &id, hash, &is_present);
	if (r < 0)
		return r;
	if (!is_present)
		return birth_add(it->call, it->subjects, &id, &births->expected);
	/* A program may try that at each login, which must not fill the key file. */
	if (is_insert)
		return birth_add(it->call, it->subjects, &id, &births->unlikely);
	return 0;
}

int table_births_list(struct cell_call *call, const struct cell_table *table,
		      const struct table_commit_request *request, uint32_t number,
		      struct table_births *births)
{
	struct listing it = { .call = call, .table = table };
	int r = subject_table_find(call, table, &it.subjects);

	if (r < 0 || !needs_notes(it.subjects))
		return r;
	r = sets_fill(&it, request, number);
	for (size_t i = 0; r == 0 && i < request->n_writes; i++)
		if (request->writes[i].table == number && !write_deletes(&request->writes[i]))
			r = write_list(&it, &request->writes[i], births);
	return r;
}

int table_births_begin(struct cell_call *call, struct table_births *births)
{
	const int r = personal_births_note(call, &births->expected);

	if (r < 0)
		personal_births_withdraw(call, &births->expected);
	return r;
}

/* After any other failure, the commit may have happened. */
static bool is_refusal(int status)
{
	return status == CELL_ABORTED || status == CELL_ALREADY_EXISTS ||
	       status == CELL_NOT_FOUND || status == CELL_FAILED_PRECONDITION ||
	       status == CELL_INVALID_ARGUMENT || status == CELL_OUT_OF_RANGE ||
	       status == CELL_PERMISSION_DENIED;
}

int table_births_end(struct cell_call *call, struct table_births *births, int status)
{
	if (is_refusal(status))
		personal_births_withdraw(call, &births->expected);
	/* An unlikely insert succeeds if the row has gone since the look-up. */
	return status ?: personal_births_note(call, &births->unlikely);
}

int table_births_backfill(struct cell_call *call, const struct cell_table *table,
			  const void *rows, size_t n)
{
	const struct subject_table *subjects = NULL;
	struct personal_births births = { 0 };
	int r = subject_table_find(call, table, &subjects);

	if (r < 0 || !needs_notes(subjects))
		return r;
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct cell_bytes key;
		struct part id;

		r = table_key_bytes(call, table, subjects->index, 1,
				    (const uint8_t *)rows + i * table->row_size,
				    cell_arena(call), &key.at, &key.len);
		if (r < 0)
			return r;
		id = field_find(key, subjects->id->number);
		r = birth_add(call, subjects, &id, &births);
	}
	return r ?: personal_births_backfill(call, &births);
}
