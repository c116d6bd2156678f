/* The row with this id. CELL_NOT_FOUND: there is none, and *ret_buyer is as it was. */
static inline int buyer_get(struct cell_call *call, uint64_t id, struct buyer *ret_buyer)
{
	struct buyer cell_row = { .id = id };

	return cell_table_get(call, &cell_buyer_table, 0, &cell_row, ret_buyer);
}
/* CELL_NOT_FOUND: there is no such row; CELL_FAILED_PRECONDITION: others refer to it. */
static inline int buyer_delete(struct cell_call *call, uint64_t id)
{
	struct buyer cell_row = { .id = id };

	return cell_table_delete(call, &cell_buyer_table, &cell_row);
}
/* Insert or replace, now or at the end of CALL's transaction. CELL_ABORTED: it has changed since CALL read it. */
static inline int buyer_put(struct cell_call *call, const struct buyer *row)
{
	return cell_table_put(call, &cell_buyer_table, row);
}
/* A new row; ROW gets defaults and numbers. CELL_ALREADY_EXISTS: its key is there. */
static inline int buyer_insert(struct cell_call *call, struct buyer *row)
{
	return cell_table_insert(call, &cell_buyer_table, row);
}
/* Replace. CELL_NOT_FOUND: its key is not there. */
static inline int buyer_update(struct cell_call *call, const struct buyer *row)
{
	return cell_table_update(call, &cell_buyer_table, row);
}
/* N rows, all or none of them. As buyer_put() each. */
static inline int buyer_put_all(struct cell_call *call, const struct buyer *rows, size_t n)
{
	return cell_table_put_all(call, &cell_buyer_table, rows, n);
}
/* How many rows there are. */
static inline int buyer_count(struct cell_call *call, uint64_t *ret_n)
{
	return cell_table_count(call, &cell_buyer_table, ret_n);
}
/* The next row, good until the next call of this; NULL at the end. */
static inline struct buyer *buyer_next(struct buyer_cursor *cursor)
{
	return (struct buyer *)cell_cursor_next(&cursor->cursor);
}
/* 0 at the end, or why it stopped; before the end it gives up the rest. */
static inline int buyer_end(struct buyer_cursor *cursor)
{
	return cell_cursor_end(&cursor->cursor);
}
/* All rows as they are now, in the order of their keys. */
static inline struct buyer_cursor buyer_each(struct cell_call *call)
{
	struct cell_scan cell_range = { .key = 0 };

	return (struct buyer_cursor){ .cursor = cell_table_scan(call, &cell_buyer_table, &cell_range) };
}
/* All rows as they are now, from the last key to the first. */
static inline struct buyer_cursor buyer_each_back(struct cell_call *call)
{
	struct cell_scan cell_range = { .key = 0, .is_backwards = 1 };

	return (struct buyer_cursor){ .cursor = cell_table_scan(call, &cell_buyer_table, &cell_range) };
}
/* The rows from this id on, in that order. */
static inline struct buyer_cursor buyer_each_from(struct cell_call *call, uint64_t id)
{
	struct buyer cell_from = { .id = id };
	struct cell_scan cell_range = { .key = 0, .from = &cell_from, .n_from = 1 };

	return (struct buyer_cursor){ .cursor = cell_table_scan(call, &cell_buyer_table, &cell_range) };
}
/* The rows from one id to another, both included. */
static inline struct buyer_cursor buyer_each_between(struct cell_call *call, uint64_t from_id, uint64_t to_id)
{
	struct buyer cell_from = { .id = from_id };
	struct buyer cell_to = { .id = to_id };
	struct cell_scan cell_range = { .key = 0, .from = &cell_from, .n_from = 1, .to = &cell_to, .n_to = 1 };

	return (struct buyer_cursor){ .cursor = cell_table_scan(call, &cell_buyer_table, &cell_range) };
}
/* Changes behind the point AFTER (UINT64_MAX: from now on), then as they come. CELL_OUT_OF_RANGE: no longer kept. */
static inline struct buyer_change_cursor buyer_watch(struct cell_call *call, uint64_t after)
{
	return (struct buyer_change_cursor){ .cursor = cell_table_watch(call, &cell_buyer_table, after) };
}
/* The next change, good until the next call of this; waits for one. NULL: it has ended. */
static inline const struct buyer_change *buyer_change_next(struct buyer_change_cursor *cursor)
{
	const struct cell_change *cell_change = (const struct cell_change *)cell_cursor_next(&cursor->cursor);

	if (!cell_change)
		return 0;
	cursor->change = (struct buyer_change){ .at = cell_change->at,
		.before = (const struct buyer *)cell_change->before,
		.row = (const struct buyer *)cell_change->row };
	return &cursor->change;
}
/* Why it ended: CELL_DEADLINE_EXCEEDED if the call's time is over. 0: it is given up here. */
static inline int buyer_change_end(struct buyer_change_cursor *cursor)
{
	return cell_cursor_end(&cursor->cursor);
}
