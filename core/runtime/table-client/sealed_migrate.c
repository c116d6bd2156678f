/*
 * Seals the rows from before a mark, and hashes those from before an index. Only the program
 * has the keys for that. Such rows have another stamp, so the work resumes after a crash.
 * A write fails if its row has changed since the read, so several instances may run this.
 */
#include "sealed.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/table/births.h>
#include <cell/row.h>

/* Of one commit. */
#define STEP_ROWS_MAX   500
#define STEP_BYTES_MAX  ((size_t)2 << 20)
#define STEP_TIMEOUT_MS 30000
/* A step that has lost a race waits, and then takes half as many rows. */
#define RETRY_PAUSE_MS 20
#define RETRIES_MAX    500
/* A gossip table that is in use is searched so often for rows from before the mark. */
#define SEARCH_PAUSE_NS UINT64_C(1000000000)

struct migrating {
	const struct cell_sealed_table *sealed;
	uint32_t first, last; /* the stamps of the rows to take */
	size_t limit;
	size_t n_rows; /* of the last step */
	bool is_last;  /* it has reached the end of the range */
	uint64_t n_done;
};

static bool is_up_to_date(const struct cell_sealed_member *member,
			  const struct cell_sealed_value *value)
{
	const struct cell_bytes envelope = { .at = value->envelope,
					     .len = value->n_envelope };
	struct cell_personal_label label;

	return value->has_envelope && !value->has_clear &&
	       (value->has_hash || !member->hash_number) &&
	       cell_personal_peek(envelope, &label) && label.is_audited == member->is_audited;
}

static int member_migrate(struct cell_call *call, const struct cell_sealed_table *sealed,
			  size_t i, void *stored)
{
	const struct cell_sealed_value *value = sealed_value(sealed->row.size, stored, i);
	int r;

	if (is_up_to_date(&sealed->row.members[i], value))
		return 0;
	r = sealed_member_open(call, &sealed->row, i, stored, cell_arena(call));
	if (r < 0 || (!value->has_clear && !value->has_envelope))
		return r;
	r = sealed_member_seal(call, sealed, i, 0, stored);
	/* The subject is forgotten, so the value goes. */
	return r == CELL_FAILED_PRECONDITION ? 0 : r;
}

static int row_migrate(struct cell_call *call, const struct cell_sealed_table *sealed,
		       void *stored)
{
	char key[CELL_ERROR_TEXT_MAX];

	for (size_t i = 0; i < sealed->row.n_members; i++) {
		int r = member_migrate(call, sealed, i, stored);

		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "%s",
					 table_key_print(sealed->table, 0, stored, key,
							 sizeof key));
	}
	*sealed_stamp(sealed, stored) = sealed->stamp;
	return 0;
}

/* Copy the next rows to ROWS. Its first two serve as the bounds of the scan. */
static int rows_read(struct cell_call *call, struct migrating *m, uint8_t *rows)
{
	const struct cell_table *table = m->sealed->table;
	const struct cell_scan range = { .key = m->sealed->stamp_key,
					 .from = rows,
					 .n_from = 1,
					 .to = rows + table->row_size,
					 .n_to = 1,
					 .limit = m->limit };
	struct cell_cursor cursor;
	size_t size_bytes = 0;
	const void *row;

	*sealed_stamp(m->sealed, rows) = m->first;
	*sealed_stamp(m->sealed, rows + table->row_size) = m->last;
	cursor = cell_table_scan(call, table, &range);
	m->n_rows = 0;
	while (size_bytes < STEP_BYTES_MAX && (row = cell_cursor_next(&cursor))) {
		struct cell_bytes bytes;
		int r = table_row_bytes(call, table, row, cell_arena(call), &bytes.at,
					&bytes.len);

		if (r == 0)
			r = cell_table_decode(call, table, bytes.at, bytes.len,
					      rows + m->n_rows++ * table->row_size);
		if (r < 0)
			return r;
		size_bytes += bytes.len;
	}
	m->is_last = m->n_rows < m->limit && size_bytes < STEP_BYTES_MAX;
	return cell_cursor_end(&cursor);
}

static int step(struct cell_call *call, void *userdata)
{
	struct migrating *m = userdata;
	const struct cell_table *table = m->sealed->table;
	uint8_t *rows = sealed_rows_new(call, &m->sealed->row, NULL, m->limit + 1);
	int r;

	if (!rows)
		return -ENOMEM;
	call = cell_within_ms(call, STEP_TIMEOUT_MS);
	r = rows_read(call, m, rows);
	if (r < 0 || !m->n_rows)
		return r;
	r = sealed_rows_prepare(call, m->sealed, rows, m->n_rows)
		    ?: table_births_backfill(call, table, rows, m->n_rows);
	for (size_t i = 0; r == 0 && i < m->n_rows; i++)
		r = row_migrate(call, m->sealed, rows + i * table->row_size);
	if (r < 0)
		return r;
	return cell_table_put_all(call, table, rows, m->n_rows);
}

static int range_migrate(struct cell_call *call, struct migrating *m, uint32_t first,
			 uint32_t last)
{
	unsigned retries = 0;

	m->first = first;
	m->last = last;
	for (;;) {
		int r = cell_call_apart(call, step, m);

		if (r == CELL_ABORTED && retries++ < RETRIES_MAX) {
			m->limit = (m->limit + 1) / 2;
			(void)cell_sleep_ms(call, RETRY_PAUSE_MS);
			continue;
		}
		if (r < 0 || !m->n_rows)
			return r;
		if (!m->n_done)
			cell_log(CELL_LOG_INFO, "migration", "sealing_begun", "table=%s",
				 m->sealed->table->name);
		m->n_done += m->n_rows;
		if (m->is_last)
			return 0;
		m->limit = MIN(2 * m->limit, STEP_ROWS_MAX);
		retries = 0;
	}
}

/* The gossip tables that this thread has searched in the current period. */
struct searched {
	uint64_t until_ns;
	const struct cell_sealed_table **tables;
	size_t n, room;
};

static void searched_end(void *state)
{
	struct searched *searched = state;

	free(searched->tables);
}

/* A node that was cut off during the marking brings its rows at any later time. */
static int merged_migrate(struct cell_call *call, struct migrating *m)
{
	static const struct cell_slot slot = { .size = sizeof(struct searched),
					       .is_shared = true,
					       .on_end = searched_end };
	struct searched *searched = cell_slot_get(call, &slot);
	const uint64_t now_ns = cell_now_ns();
	int r;

	if (!searched)
		return cell_error(call)->code;
	if (now_ns >= searched->until_ns) {
		searched->until_ns = now_ns + SEARCH_PAUSE_NS;
		searched->n = 0;
	}
	for (size_t i = 0; i < searched->n; i++)
		if (searched->tables[i] == m->sealed)
			return 0;
	r = range_migrate(call, m, 0, 0);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "sealing the merged rows of %s",
				 m->sealed->table->name);
	if (array_reserve(searched->tables, searched->room, searched->n + 1))
		searched->tables[searched->n++] = m->sealed;
	return 0;
}

int cell_sealed_migrate(struct cell_call *call, const struct cell_sealed_table *sealed)
{
	struct migrating m = { .sealed = sealed, .limit = STEP_ROWS_MAX };
	int r;

	if (__atomic_load_n(sealed->is_migrated, __ATOMIC_RELAXED))
		return sealed->merges_columns ? merged_migrate(call, &m) : 0;
	r = range_migrate(call, &m, 0, sealed->stamp - 1);
	if (r == 0)
		r = range_migrate(call, &m, sealed->stamp + 1, INT32_MAX);
	if (r == CELL_ALREADY_EXISTS)
		return cell_wrap(
			cell_error_slot(call), r,
			"older rows of %s have equal values; change them with cell db put",
			sealed->table->name);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "sealing the older rows of %s",
				 sealed->table->name);
	if (m.n_done)
		cell_log(CELL_LOG_INFO, "migration", "sealing_done", "table=%s rows=%" PRIu64,
			 sealed->table->name, m.n_done);
	__atomic_store_n(sealed->is_migrated, true, __ATOMIC_RELAXED);
	return 0;
}
