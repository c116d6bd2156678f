/* Cursors that open their rows. They fetch the keys of many rows in one call. */
#include "sealed.h"

#include <cell/internal/array.h>
#include <cell/internal/part.h>

struct sealed_cursor {
	const struct cell_sealed_row *type;
	sealed_ahead_fn *ahead;
	size_t n_prepared;       /* rows ahead whose keys were fetched */
	struct cell_arena arena; /* the members of the last row */
	/* Those of the cursor that is wrapped: */
	void *(*next)(struct cursor *cursor, int *err);
	int (*finish)(struct cursor *cursor, bool delivers);
};

static int keys_prepare(struct cursor *cursor)
{
	struct sealed_cursor *it = cursor->sealed;
	const struct cell_sealed_row *type = it->type;
	const struct cell_bytes *rows = NULL;
	struct cell_bytes *envelopes;
	size_t n = 0;

	if (it->n_prepared > 1) {
		it->n_prepared--;
		return 0;
	}
	it->n_prepared = it->ahead(cursor, &rows);
	it->n_prepared = MIN(it->n_prepared, CELL_PERSONAL_BATCH_MAX / type->n_members);
	envelopes = cell_arena_calloc(&it->arena, it->n_prepared * type->n_members,
				      sizeof *envelopes);
	if (!envelopes)
		return no_memory(cell_error_slot(&cursor->call), "the keys of a cursor");
	for (size_t i = 0; i < it->n_prepared; i++) {
		const struct part row = { .at = rows[i].at, .end = rows[i].at + rows[i].len };

		for (size_t k = 0; k < type->n_members; k++) {
			const struct part field =
				part_find(&row, type->members[k].envelope_number);

			envelopes[n++] = (struct cell_bytes){ .at = field.at,
							      .len = part_len(&field) };
		}
	}
	return cell_personal_prepare_open(&cursor->call, envelopes, n);
}

/* The cursor owns ROW, which may be NULL. */
static int row_open(struct cursor *cursor, const void *row)
{
	if (!row)
		return 0;
	return sealed_row_open(&cursor->call, cursor->sealed->type, (void *)row,
			       &cursor->sealed->arena);
}

static void *sealed_next(struct cursor *cursor, int *err)
{
	struct sealed_cursor *it = cursor->sealed;
	void *item = it->next(cursor, err);
	const struct cell_change *change = item;
	const struct cell_arena_mark mark = cell_mark(&cursor->call);

	if (!item)
		return NULL;
	cell_arena_reset(&it->arena);
	if (it->ahead)
		*err = keys_prepare(cursor) ?: row_open(cursor, item);
	else
		*err = row_open(cursor, change->before) ?: row_open(cursor, change->row);
	cell_rewind(&cursor->call, mark);
	return *err ? NULL : item;
}

static int sealed_finish(struct cursor *cursor, bool delivers)
{
	struct sealed_cursor *it = cursor->sealed;
	const int r = it->finish ? it->finish(cursor, delivers) : 0;

	cell_arena_deinit(&it->arena);
	free(it);
	return r;
}

struct cell_cursor sealed_cursor_wrap(struct cell_cursor cursor,
				      const struct cell_sealed_row *type,
				      sealed_ahead_fn *ahead)
{
	struct cursor *state = cursor.state;

	if (!state || !type->n_members)
		return cursor;
	state->sealed = malloc(sizeof *state->sealed);
	if (!state->sealed) {
		(void)cell_cursor_end(&cursor);
		cursor.err = no_memory(cell_error_slot(cursor.call), "a cursor");
		return cursor;
	}
	*state->sealed = (struct sealed_cursor){
		.type = type, .ahead = ahead, .next = state->next, .finish = state->finish
	};
	cell_arena_init(&state->sealed->arena, 0);
	state->next = sealed_next;
	state->finish = sealed_finish;
	return cursor;
}

struct cell_cursor cell_sealed_scan(struct cell_call *call,
				    const struct cell_sealed_table *sealed,
				    const struct cell_scan *scan)
{
	struct cell_scan range = *scan;
	void *from = NULL, *to = NULL;
	int r = cell_sealed_migrate(call, sealed);

	if (r == 0)
		r = sealed_key_make(call, sealed, scan->key, scan->n_from, scan->from, &from);
	if (r == 0)
		r = sealed_key_make(call, sealed, scan->key, scan->n_to, scan->to, &to);
	if (r < 0)
		return table_cursor_failed(call, r);
	range.from = from;
	range.to = to;
	return sealed_cursor_wrap(cell_table_scan(call, sealed->table, &range), &sealed->row,
				  table_scan_ahead);
}

struct cell_cursor cell_sealed_watch(struct cell_call *call,
				     const struct cell_sealed_table *sealed, uint64_t after)
{
	return sealed_cursor_wrap(cell_table_watch(call, sealed->table, after), &sealed->row,
				  NULL);
}
