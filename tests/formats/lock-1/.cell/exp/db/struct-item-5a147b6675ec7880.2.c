/* The row with this id. CELL_NOT_FOUND: there is none, and *ret_item is as it was. */
static inline int item_get(struct cell_call *call, uint64_t id, struct item *ret_item)
{
	struct item cell_row = { .id = id };

	return cell_table_get(call, &cell_item_table, 0, &cell_row, ret_item);
}
/* CELL_NOT_FOUND: there is no such row; CELL_FAILED_PRECONDITION: others refer to it. */
static inline int item_delete(struct cell_call *call, uint64_t id)
{
	struct item cell_row = { .id = id };

	return cell_table_delete(call, &cell_item_table, &cell_row);
}
/* Insert or replace, now or at the end of CALL's transaction. CELL_ABORTED: it has changed since CALL read it. */
static inline int item_put(struct cell_call *call, const struct item *row)
{
	return cell_table_put(call, &cell_item_table, row);
}
/* A new row; ROW gets defaults and numbers. CELL_ALREADY_EXISTS: its key is there. */
static inline int item_insert(struct cell_call *call, struct item *row)
{
	return cell_table_insert(call, &cell_item_table, row);
}
/* Replace. CELL_NOT_FOUND: its key is not there. */
static inline int item_update(struct cell_call *call, const struct item *row)
{
	return cell_table_update(call, &cell_item_table, row);
}
/* N rows, all or none of them. As item_put() each. */
static inline int item_put_all(struct cell_call *call, const struct item *rows, size_t n)
{
	return cell_table_put_all(call, &cell_item_table, rows, n);
}
/* How many rows there are. */
static inline int item_count(struct cell_call *call, uint64_t *ret_n)
{
	return cell_table_count(call, &cell_item_table, ret_n);
}
/* The next row, good until the next call of this; NULL at the end. */
static inline struct item *item_next(struct item_cursor *cursor)
{
	return (struct item *)cell_cursor_next(&cursor->cursor);
}
/* 0 at the end, or why it stopped; before the end it gives up the rest. */
static inline int item_end(struct item_cursor *cursor)
{
	return cell_cursor_end(&cursor->cursor);
}
/* All rows as they are now, in the order of their keys. */
static inline struct item_cursor item_each(struct cell_call *call)
{
	struct cell_scan cell_range = { .key = 0 };

	return (struct item_cursor){ .cursor = cell_table_scan(call, &cell_item_table, &cell_range) };
}
/* All rows as they are now, from the last key to the first. */
static inline struct item_cursor item_each_back(struct cell_call *call)
{
	struct cell_scan cell_range = { .key = 0, .is_backwards = 1 };

	return (struct item_cursor){ .cursor = cell_table_scan(call, &cell_item_table, &cell_range) };
}
/* The rows from this id on, in that order. */
static inline struct item_cursor item_each_from(struct cell_call *call, uint64_t id)
{
	struct item cell_from = { .id = id };
	struct cell_scan cell_range = { .key = 0, .from = &cell_from, .n_from = 1 };

	return (struct item_cursor){ .cursor = cell_table_scan(call, &cell_item_table, &cell_range) };
}
/* The rows from one id to another, both included. */
static inline struct item_cursor item_each_between(struct cell_call *call, uint64_t from_id, uint64_t to_id)
{
	struct item cell_from = { .id = from_id };
	struct item cell_to = { .id = to_id };
	struct cell_scan cell_range = { .key = 0, .from = &cell_from, .n_from = 1, .to = &cell_to, .n_to = 1 };

	return (struct item_cursor){ .cursor = cell_table_scan(call, &cell_item_table, &cell_range) };
}
/* Changes behind the point AFTER (UINT64_MAX: from now on), then as they come. CELL_OUT_OF_RANGE: no longer kept. */
static inline struct item_change_cursor item_watch(struct cell_call *call, uint64_t after)
{
	return (struct item_change_cursor){ .cursor = cell_table_watch(call, &cell_item_table, after) };
}
/* The next change, good until the next call of this; waits for one. NULL: it has ended. */
static inline const struct item_change *item_change_next(struct item_change_cursor *cursor)
{
	const struct cell_change *cell_change = (const struct cell_change *)cell_cursor_next(&cursor->cursor);

	if (!cell_change)
		return 0;
	cursor->change = (struct item_change){ .at = cell_change->at,
		.before = (const struct item *)cell_change->before,
		.row = (const struct item *)cell_change->row };
	return &cursor->change;
}
/* Why it ended: CELL_DEADLINE_EXCEEDED if the call's time is over. 0: it is given up here. */
static inline int item_change_end(struct item_change_cursor *cursor)
{
	return cell_cursor_end(&cursor->cursor);
}
