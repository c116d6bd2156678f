#include "sealed_ids.h"

#include "sealed.h"

#include <cell/internal/table/personal_names.h>
#include <cell/row.h>

const struct cell_sealed_table *sealed_table_of(const struct cell_table *table)
{
	if (!table->n_columns ||
	    strcmp(table->columns[table->n_columns - 1].name, PERSONAL_STAMP) != 0)
		return NULL;
	for (const struct cell_linked *const *at = table->ref->linked;
	     at != table->ref->linked_end; at++) {
		const struct cell_sealed_table *sealed = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_SEALED && sealed->table == table)
			return sealed;
	}
	return NULL;
}

/* NULL unless the rows of TABLE are the subjects themselves. */
static const struct cell_sealed_table *subject_table_of(const struct cell_table *table)
{
	const struct cell_sealed_table *sealed = sealed_table_of(table);

	if (!sealed || strcmp(sealed->store, table->store) != 0 ||
	    strcmp(sealed->kind, table->name) != 0)
		return NULL;
	return sealed;
}

static int list_row(struct cell_call *call, const struct cell_table *table, const void *row,
		    struct personal_subjects *subjects)
{
	const struct cell_sealed_table *sealed = subject_table_of(table);
	const struct cell_table_key *key = &table->keys[0];
	const char *subject;

	if (!sealed)
		return 0;
	if (!key->n || &table->columns[key->columns[0]] != sealed->subject) {
		struct table_fetched old;
		const int r = table_fetch(call, table, 0, row, &old);

		if (r < 0 || !old.found)
			return r;
		row = old.row;
	}
	subject = sealed_subject_print(sealed, row, cell_arena(call));
	if (!subject)
		return no_memory(cell_error_slot(call), "a subject");
	if (!cell_personal_is_subject(subject))
		return 0;
	return cell_append(call, subjects->n, subjects->at, subject);
}

static int list_table(struct cell_call *call, const struct txn_table *where,
		      struct personal_subjects *subjects)
{
	const struct cell_table *table = where->table;
	struct cell_call to = table_txn_call_to(call, where->party);
	void *row = cell_arena_alloc(&call->root->tables->arena, table->row_size);
	int r = 0;

	if (!row)
		return no_memory(cell_error_slot(call), "a row");
	for (const struct txn_write *it = call_txn(call)->writes; r == 0 && it; it = it->next)
		if (it->row->table == where && txn_write_deletes(it))
			r = cell_table_decode(call, table, it->row->key, it->row->key_len,
					      row)
				    ?: list_row(&to, table, row, subjects);
	return r;
}

static int list_txn(struct cell_call *call, struct personal_subjects *subjects)
{
	int r = 0;

	for (const struct txn_table *it = call_txn(call)->tables; r == 0 && it; it = it->next)
		if (subject_table_of(it->table))
			r = list_table(call, it, subjects);
	return r;
}

static int probe(struct cell_call *call, const struct cell_table *table,
		 const struct cell_column *column, int64_t number, bool *ret_is_used)
{
	const struct cell_sealed_table *sealed = sealed_table_of(table);
	const struct cell_arena_mark mark = cell_mark(call);
	const char *subject;
	int r;

	*ret_is_used = false;
	if (!sealed || sealed->subject != column)
		return 0;
	subject = cell_arena_printf(cell_arena(call), "%s/%s:%" PRId64, sealed->store,
				    sealed->kind, number);
	if (!subject)
		return no_memory(cell_error_slot(call), "a subject");
	r = personal_id_probe(call, subject, ret_is_used);
	cell_rewind(call, mark);
	return r;
}

const struct ids_hook ids_hook = {
	.list_row = list_row,
	.list_txn = list_txn,
	.note = personal_deletes_note,
	.probe = probe,
};
