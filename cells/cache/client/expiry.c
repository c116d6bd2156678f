#include "expiry.h"

#include "name.h"

#include <cell/cell.h>
#include <cell/codec.h>

#define EXPIRES_INDEX "(expires)" /* see table.proto */
/* The entries' clock is coarse, and a result takes a moment on its way to others. */
#define EARLY_MS 20

/* The last index of TABLE, if that is the one of db::expires; else NULL. */
static const struct table_index *index_of(const struct table_table *table)
{
	const size_t n = table->n_indexes;

	if (!n || strcmp(table->indexes[n - 1].name, EXPIRES_INDEX) != 0)
		return NULL;
	return &table->indexes[n - 1];
}

void memo_hit_note(const struct memo *memo, struct memo_needs *needs, uint64_t gone_at_ms)
{
	for (size_t i = 0; i < needs->names.n; i++) {
		const struct memo_watch *watch = memo_watch_find(memo, needs->names.items[i]);

		if (watch && index_of(&watch->table))
			memo_needs_end_by(needs, gone_at_ms);
	}
}

static bool rows_push(struct memo_rows **list, struct memo_watch *watch,
		      struct cell_bytes key, struct cell_arena *arena)
{
	struct memo_rows *rows = cell_arena_alloc(arena, sizeof *rows);

	if (!rows)
		return false;
	*rows = (struct memo_rows){ .next = *list, .watch = watch, .key = key };
	*list = rows;
	return true;
}

bool memo_rows_add(struct memo_rows **list, struct memo_watch *watch, const char *format,
		   va_list *args, struct cell_arena *arena)
{
	struct cell_bytes key;
	va_list own;
	bool has_key;

	if (!index_of(&watch->table))
		return true;
	va_copy(own, *args);
	has_key = memo_name_key(&watch->table, format, &own, arena, &key);
	va_end(own);
	return has_key && rows_push(list, watch, key, arena);
}

bool memo_rows_copy(struct memo_rows **list, struct cell_arena *arena)
{
	for (const struct memo_rows *rows = cell_steal(list); rows; rows = rows->next) {
		uint8_t *copy = cell_arena_alloc(arena, rows->key.len + 1);
		const struct cell_bytes key = { .len = rows->key.len, .at = copy };

		if (!copy || !rows_push(list, rows->watch, key, arena))
			return false;
		if (key.len)
			memcpy(copy, rows->key.at, key.len);
	}
	return true;
}

void memo_row_note_end(const struct memo_watch *watch, struct cell_bytes row,
		       struct memo_needs *needs)
{
	const struct table_index *index = index_of(&watch->table);
	const int64_t time_us = index ? memo_row_number(row, index->columns[0]) : 0;
	int64_t left_ms;

	if (time_us <= 0)
		return;
	left_ms = (time_us - cell_time_now()) / 1000 - EARLY_MS;
	memo_needs_end_by(needs, memo_now_ms() + (left_ms > 0 ? (uint64_t)left_ms : 0));
}

/* A scan gives no row that has expired. The index has the next one first. */
static int rows_scan(const struct memo_rows *rows, struct cell_call *call,
		     struct memo_needs *needs)
{
	const struct memo_watch *watch = rows->watch;
	const struct table_table_ref ref = memo_watch_ref(watch);
	const uint32_t column = index_of(&watch->table)->columns[0];
	struct table_scan_request request = { .table = &ref,
					      .n_from = rows->key.len,
					      .from = rows->key.at,
					      .n_to = rows->key.len,
					      .to = rows->key.at };
	struct table_tables_scan_cursor cursor;
	const struct table_rows *item;
	uint8_t first[16], *end;

	if (!rows->key.len) {
		end = cell_encode_varint(first, column << 3);
		end = cell_encode_varint(end, 1); /* rows with less never expire */
		request.index = (uint32_t)watch->table.n_indexes;
		request.from = first;
		request.n_from = (size_t)(end - first);
		request.limit = 1;
	}
	cursor = table_tables_scan(cell_to(call, watch->record->cell, 0), &request);
	while ((item = table_tables_scan_next(&cursor)))
		for (size_t i = 0; i < item->n_rows; i++)
			memo_row_note_end(watch, item->rows[i], needs);
	return table_tables_scan_end(&cursor);
}

void memo_rows_ask(const struct memo_rows *list, struct cell_call *call,
		   struct memo_needs *needs)
{
	char reason[CELL_ERROR_TEXT_MAX];

	while (list && rows_scan(list, call, needs) == 0)
		list = list->next;
	if (!list)
		return;
	needs->is_unknown = true;
	if (cell_call_is_cancelled(call))
		return;
	if (!list->watch->has_warned)
		cell_log(CELL_LOG_WARN, "cache", "not_caching", "table=%s reason=\"%s\"",
			 list->watch->table.name,
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	list->watch->has_warned = true;
	(void)cell_refuse(call, 0, "%s", "");
}
