/* Atomic queries. The client gets a mark of their rows, and the commit runs them again. */
#include <cell/internal/driver/driver.h>

#include <query.cell.h>
#include <string.h>

#define ITEM_BYTES 65536

int driver_query_check(const struct driver_range *range, driver_query_fn *run, void *userdata,
		       struct cell_error *err)
{
	uint8_t now[DRIVER_MARK_SIZE], again[DRIVER_MARK_SIZE];
	int r = run(userdata, range->query, now);

	if (r || memcmp(now, range->mark, sizeof now) == 0)
		return r;
	r = run(userdata, range->query, again);
	if (r)
		return r;
	if (memcmp(now, again, sizeof now) != 0)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"a query that gives other rows each time cannot join a transaction: %s",
			range->query->text);
	return cell_fail(
		err, CELL_ABORTED,
		"the rows of a query have changed since they were read, or depend on the time: %s",
		range->query->text);
}

/* The mark goes first, because the client may stop at any row. */
int driver_query_send(struct query_item_sink *out, const uint8_t *mark,
		      const struct cell_bytes *rows, size_t n)
{
	const struct table_range_read read = { .n_mark = DRIVER_MARK_SIZE, .mark = mark };
	struct query_item item = {
		.n_ranges = 1, .ranges = &read, .has_reads = true, .rows = rows
	};
	size_t bytes = 0;

	for (size_t i = 0; i < n; i++) {
		if (bytes >= ITEM_BYTES) {
			int r = query_item_send(out, &item);

			if (r)
				return r;
			item = (struct query_item){ .rows = &rows[i] };
			bytes = 0;
		}
		item.n_rows++;
		bytes += rows[i].len + sizeof *rows;
	}
	item.done = true;
	return query_item_send(out, &item);
}
