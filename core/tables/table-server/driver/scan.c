/* Get, Scan and Count. */
#include "inside.h"
#include "null_lists.h"
#include "request.h"

#include <cell/internal/clock.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/outbox.h>

/* An item is sent when its rows have so many bytes. */
#define ITEM_BYTES 65536

int driver_read(struct driver_session *s, struct reading *reading)
{
	struct driver_scan scan;
	int r;

	reading->env = driver_env_of(s->call, s->driver);
	reading->is_filtered = s->driver->ops->has_filters;
	if (!reading->now_us)
		reading->now_us = (int64_t)clock_us(CLOCK_REALTIME);
	scan = reading_begin(reading);
	r = s->driver->ops->scan(s, &scan, &reading->sink);
	return r == DRIVER_ENOUGH ? 0 : r;
}

int driver_check_range(struct driver_session *s, const struct driver_range *range)
{
	struct reading reading = { .scan = &range->scan, .has_mark = true };

	return driver_read(s, &reading) ?: reading_check(&reading, range->mark);
}

/* If the error R may come from a table that was altered, forget its views. */
static bool forget_if_altered(struct driver *driver, const struct table_table_ref *table,
			      int r)
{
	/* After a move, its encrypted values no longer open under the former name. */
	if (!table || (r != CELL_ABORTED && r != CELL_FAILED_PRECONDITION &&
		       r != CELL_INTERNAL && r != CELL_DATA_LOSS))
		return false;
	driver_forget(driver, table->store, table->name);
	return true;
}

/* Open S for a read of TABLE: at its replica, if the read may be AGE_MS old. */
static int read_open(struct driver_session *s, const struct table_table_ref *table,
		     uint64_t age_ms, struct driver_view **ret_known)
{
	const struct driver_view *view;
	uint64_t now_us;

	if (!age_ms)
		return driver_open(s) ?: driver_view_find(s, table, ret_known);
	view = *ret_known = driver_view_cached(s, table);
	if (!view || s->is_atomic)
		return CELL_UNAVAILABLE;
	s->replica = table_replica(view->now->schema->told);
	/* Rows that are older than the view may be from before a migration. */
	s->since_us = view->bound_us;
	now_us = clock_us(CLOCK_MONOTONIC);
	if (age_ms <= (now_us - view->bound_us) / 1000)
		s->since_us = now_us - age_ms * 1000;
	/* No statement fails if another node has changed the members of a nested column. */
	if (view->schema->has_nested)
		return driver_open(s) ?: driver_check_current(s, view->now);
	return driver_open(s);
}

/* ---- Get ---- */

static int row_get(struct driver_session *s, struct driver_view *known,
		   const struct table_get_request *in, struct driver_row *ret)
{
	const struct driver_view *view = driver_view_used(s->driver, known);
	const struct driver_env env = driver_env_of(s->call, s->driver);
	const struct cell_bytes bytes = { .at = in->key, .len = in->n_key };
	const struct schema_key *key;
	struct value *values;
	int r = request_index(&env, known, view, in->index, &key);

	if (r)
		return r;
	if (in->index && !key->is_unique)
		return cell_refuse(s->call, CELL_INVALID_ARGUMENT,
				   "index '%s' of '%s' is not unique", key->name, view->name);
	r = request_key(&env, view, key, bytes, &values)
		    ?: s->driver->ops->get(s, view, key, values, ret);
	if (r || ret->values)
		return r;
	return driver_floats_check(s, &(struct driver_scan){ .view = view,
							     .key = key,
							     .from = values,
							     .to = values,
							     .n_from = key->n,
							     .n_to = key->n });
}

static int get_once(struct cell_call *call, struct driver *driver,
		    const struct table_get_request *in, uint64_t age_ms,
		    struct table_get_reply *out)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	const struct driver_env env = driver_env_of(call, driver);
	const struct driver_view *view;
	struct driver_row row = { 0 };
	DRIVER_VIEW *known = NULL;
	struct cell_bytes bytes;
	int r = read_open(&s, in->table, age_ms, &known) ?: row_get(&s, known, in, &row);

	if (r || !row.values)
		return r;
	view = driver_view_used(driver, known);
	if (!driver->ops->has_filters &&
	    reading_is_expired(view->schema, row.values, (int64_t)clock_us(CLOCK_REALTIME)))
		return 0;
	r = driver_row_unseal(&env, view, row.values, &row.values)
		    ?: driver_row_encode(&env, view, row.values, &bytes);
	if (r)
		return r;
	out->version = row.version ?: reading_digest(bytes);
	r = in->table->version ? 0 : tool_flags_add(&env, view, row.values, &bytes);
	out->found = true;
	out->row = bytes.at;
	out->n_row = bytes.len;
	return r;
}

int driver_on_get(struct cell_call *call, void *self, const struct table_get_request *in,
		  struct table_get_reply *out)
{
	int r = get_once(call, self, in, 0, out);

	return forget_if_altered(self, in->table, r) ? get_once(call, self, in, 0, out) : r;
}

/* ---- Scan ---- */

/* The rows that the client has. A second try must begin with the same, and skips them. */
struct sent {
	uint64_t n;
	uint8_t mark[DRIVER_MARK_SIZE];
};

struct sending {
	struct reading reading;
	struct cell_call *call;
	struct table_rows_sink *out;
	struct cell_bytes rows[DRIVER_SCAN_SHORT];
	uint64_t versions[DRIVER_SCAN_SHORT];
	size_t n, size_bytes;
	bool sends_marks;
	bool is_for_tool;
	struct sent *sent;
};

static int item_add(struct reading *reading, const struct driver_row *row)
{
	struct sending *it = cell_container_of(reading, struct sending, reading);
	int r;

	if (reading->n < it->sent->n)
		return 0;
	if (reading->n == it->sent->n)
		return reading_check(reading, it->sent->mark);
	r = driver_row_encode(&reading->env, reading->scan->view, row->values,
			      &it->rows[it->n]);
	if (!r && it->is_for_tool)
		r = tool_flags_add(&reading->env, reading->scan->view, row->values,
				   &it->rows[it->n]);
	if (r)
		return r;
	it->size_bytes += it->rows[it->n].len;
	it->versions[it->n++] = row->version;
	return 0;
}

static int item_send(struct sending *it)
{
	struct table_rows item = { .n_rows = it->n,
				   .rows = it->rows,
				   .n_versions = it->n,
				   .versions = it->versions };

	if (it->reading.has_mark)
		reading_mark(&it->reading, it->sent->mark);
	if (it->sends_marks) {
		item.mark = it->sent->mark;
		item.n_mark = sizeof it->sent->mark;
	}
	it->sent->n += it->n;
	it->n = it->size_bytes = 0;
	return table_rows_send(it->out, &item);
}

static int rows_send(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	struct sending *it = cell_container_of(sink, struct sending, reading.sink);
	struct cell_arena_mark mark = cell_mark(it->call);
	bool has_enough = false;

	for (size_t i = 0; i < n && !has_enough; i++) {
		int r = reading_add(&it->reading, rows[i]);

		if (r < 0)
			return r;
		has_enough = r == DRIVER_ENOUGH;
		if (!has_enough && i + 1 < n && it->n < DRIVER_SCAN_SHORT &&
		    it->size_bytes < ITEM_BYTES)
			continue;
		r = it->n ? item_send(it) : 0;
		if (r)
			return r;
		cell_rewind(it->call, mark);
	}
	return has_enough ? DRIVER_ENOUGH : 0;
}

/* Open S for the scan IN. The caller frees *ret_known, also after a failure. */
static int scan_open(struct driver_session *s, const struct table_scan_request *in,
		     uint64_t age_ms, struct driver_view **ret_known, struct driver_scan *ret)
{
	const struct driver_env env = driver_env_of(s->call, s->driver);
	int r;

	s->is_atomic = in->counts;
	s->is_long = !in->limit || in->limit > DRIVER_SCAN_SHORT;
	r = read_open(s, in->table, age_ms, ret_known);
	if (r)
		return r;
	return request_scan(&env, *ret_known, driver_view_used(s->driver, *ret_known), in,
			    ret)
		       ?: driver_floats_check(s, ret);
}

static int scan_once(struct cell_call *call, struct driver *driver,
		     const struct table_scan_request *in, uint64_t age_ms,
		     struct table_rows_sink *out, struct sent *sent)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	DRIVER_VIEW *known = NULL;
	struct driver_scan scan;
	struct sending it = {
		.reading = { .sink.take = rows_send,
			     .scan = &scan,
			     .has_mark = in->counts || age_ms || sent->n,
			     .on_row = item_add },
		.call = call,
		.out = out,
		.sends_marks = in->counts,
		.is_for_tool = in->table && !in->table->version,
		.sent = sent,
	};
	int r = scan_open(&s, in, age_ms, &known, &scan) ?: driver_read(&s, &it.reading);

	if (r)
		return r;
	if (it.reading.n < sent->n)
		return reading_check(&it.reading, sent->mark);
	return sent->n ? 0 : item_send(&it);
}

int driver_on_scan(struct cell_call *call, void *self, const struct table_scan_request *in,
		   struct table_rows_sink *out)
{
	struct sent sent = { 0 };
	int r = outbox_check_scan(call, in) ?: scan_once(call, self, in, 0, out, &sent);

	if (!sent.n && forget_if_altered(self, in->table, r))
		return scan_once(call, self, in, 0, out, &sent);
	return r;
}

/* ---- Count ---- */

static int count_once(struct cell_call *call, struct driver *driver,
		      const struct table_scan_request *in, uint64_t age_ms,
		      struct table_counted *out)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	DRIVER_VIEW *known = NULL;
	struct driver_scan scan;
	struct reading reading = { .scan = &scan, .has_mark = in->counts };
	uint8_t *mark;
	int r = scan_open(&s, in, age_ms, &known, &scan);

	if (r)
		return r;
	if (!in->counts &&
	    (driver->ops->has_filters || (!scan.where && !scan.view->schema->expires)))
		return driver->ops->count(&s, &scan, &out->n);
	r = driver_read(&s, &reading);
	out->n = reading.n;
	if (r || !in->counts)
		return r;
	mark = cell_arena_alloc(cell_arena(call), DRIVER_MARK_SIZE);
	if (!mark)
		return no_memory(cell_error_slot(call), "a mark");
	reading_mark(&reading, mark);
	out->mark = mark;
	out->n_mark = DRIVER_MARK_SIZE;
	return 0;
}

int driver_on_count(struct cell_call *call, void *self, const struct table_scan_request *in,
		    struct table_counted *out)
{
	int r = count_once(call, self, in, 0, out);

	return forget_if_altered(self, in->table, r) ? count_once(call, self, in, 0, out) : r;
}

/* ---- stale reads: after any failure of the replica, the primary answers ---- */

static int on_stale_get(struct cell_call *call, void *self, const struct table_stale_get *in,
			struct table_get_reply *out)
{
	if (!in->get)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no table is named");
	if (in->max_age_ms && get_once(call, self, in->get, in->max_age_ms, out) == 0)
		return 0;
	return driver_on_get(call, self, in->get, out);
}

static int on_stale_scan(struct cell_call *call, void *self,
			 const struct table_stale_scan *in, struct table_rows_sink *out)
{
	struct sent sent = { 0 };

	if (!in->scan)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no table is named");
	if (in->max_age_ms) {
		const int r = scan_once(call, self, in->scan, in->max_age_ms, out, &sent);

		if (!r || cell_call_is_cancelled(call))
			return r;
	}
	if (sent.n)
		return scan_once(call, self, in->scan, 0, out, &sent);
	return driver_on_scan(call, self, in->scan, out);
}

static int on_stale_count(struct cell_call *call, void *self,
			  const struct table_stale_scan *in, struct table_counted *out)
{
	if (!in->scan)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no table is named");
	if (in->max_age_ms && count_once(call, self, in->scan, in->max_age_ms, out) == 0)
		return 0;
	return driver_on_count(call, self, in->scan, out);
}

const struct table_replicated_handlers driver_replicated = {
	.get = on_stale_get,
	.scan = on_stale_scan,
	.count = on_stale_count,
	.take_turn = driver_on_take_turn,
	.leave_turn = driver_on_leave_turn,
};
