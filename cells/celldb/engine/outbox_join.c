#include "outbox_join.h"

#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/outbox.h>
#include <cell/personal_message.h>
#include <string.h>

#define AUDIT_METHOD "cell.trail.v1.Trail/Append"
/* The trail refuses a very large entry. That must not hold up the others in its row. */
#define ENTRY_MAX_BYTES 4096
#define ROW_MAX_BYTES   (32 << 10)

static const struct value *column(const struct draft_row *row, unsigned number)
{
	return &row->after[number - 1];
}

static bool has_text(const struct value *value, const char *text)
{
	return value->kind == VALUE_TEXT && value->len == strlen(text) &&
	       memcmp(value->bytes, text, value->len) == 0;
}

static bool is_small_audit_entry(const struct draft_row *row)
{
	const struct value *state, *joins, *request;

	if (row->before || !row->after ||
	    row->table->schema->n_columns < OUTBOX_COLUMN_REQUEST)
		return false;
	state = column(row, OUTBOX_COLUMN_STATE);
	joins = column(row, OUTBOX_COLUMN_JOINS);
	request = column(row, OUTBOX_COLUMN_REQUEST);
	return state->kind == VALUE_UINT && state->natural == OUTBOX_WAITING &&
	       joins->kind == VALUE_BOOL && joins->boolean &&
	       has_text(column(row, OUTBOX_COLUMN_CELL), OUTBOX_AUDIT_CELL) &&
	       has_text(column(row, OUTBOX_COLUMN_METHOD), AUDIT_METHOD) &&
	       column(row, OUTBOX_COLUMN_CHANNEL)->kind == VALUE_UINT &&
	       request->kind == VALUE_BYTES && request->len &&
	       request->len <= ENTRY_MAX_BYTES &&
	       !cell_personal_message_is_sealed(
		       (struct cell_bytes){ .at = request->bytes, .len = request->len });
}

/*
 * The one audit entry of DRAFT, or NULL. The commits of a group have no order among them, but
 * the entries of one commit have. So those keep their rows.
 */
static struct draft_row *entry_find(const struct draft *draft)
{
	struct draft_row *found = NULL;

	for (struct draft_row *row = draft->first; row; row = row->next) {
		if (!row->is_changed || strcmp(row->table->name, OUTBOX_TABLE) != 0 ||
		    !row->after || row->table->schema->n_columns < OUTBOX_COLUMN_CELL ||
		    !has_text(column(row, OUTBOX_COLUMN_CELL), OUTBOX_AUDIT_CELL))
			continue;
		if (found)
			return NULL;
		found = row;
	}
	return found && is_small_audit_entry(found) ? found : NULL;
}

/* ROW gives the joined row its key, and all columns but the request. */
static int row_begin(struct outbox_join *join, const struct view *view,
		     const struct draft_row *row, struct cell_error *err)
{
	const uint8_t *key = arena_copy(&join->arena, row->key.at, row->key.len);
	int r;

	join->requests = cell_arena_alloc(&join->arena, ROW_MAX_BYTES);
	if (!key || !join->requests)
		return no_memory(err, "audit entries");
	r = rows_encode(view, row->table, row->key, row->after, &join->arena, &join->row,
			err);
	if (r == 0)
		join->key = (struct cell_store_bytes){ .at = key, .len = row->key.len };
	return r;
}

static int row_write(struct engine *engine, struct cell_error *err)
{
	struct outbox_join *join = &engine->join;
	const struct catalog_table *table = catalog_by_id(engine->view.catalog, join->table);
	struct draft_row *row;
	struct value *values;
	struct draft draft;
	int r;

	cell_assert(table); /* only plain commits have run since the row began */
	values = rows_values(table, &join->arena);
	if (!values)
		return no_memory(err, "audit entries");
	r = draft_init(&draft, &engine->view, engine->participants, &join->arena, err);
	if (r == 0)
		r = rows_decode(&engine->view, table, join->key, join->row, values,
				&join->arena, err);
	if (r == 0)
		r = draft_row(&draft, table, join->key, &row, err);
	if (r < 0)
		return r;
	values[OUTBOX_COLUMN_REQUEST - 1].bytes = join->requests;
	values[OUTBOX_COLUMN_REQUEST - 1].len = join->requests_bytes;
	draft_change(&draft, row, values);
	return engine_write(engine, &draft, err);
}

int outbox_join_take(struct engine *engine, struct draft *draft, struct cell_error *err)
{
	struct outbox_join *join = &engine->join;
	struct draft_row *row = join->is_allowed && !engine->rider ? entry_find(draft) : NULL;
	const struct value *request;
	int r;

	if (!row)
		return 0;
	request = column(row, OUTBOX_COLUMN_REQUEST);
	if (join->requests_bytes + request->len > ROW_MAX_BYTES) {
		r = outbox_join_flush(engine, err);
		if (r < 0)
			return r;
	}
	/* The first entry keeps its row, so a commit that is alone costs no more. */
	if (!join->table) {
		join->table = row->table->id;
		join->channel = column(row, OUTBOX_COLUMN_CHANNEL)->natural;
		join->is_ordered = column(row, OUTBOX_COLUMN_AT)->integer == engine->now_us;
		return 0;
	}
	if (join->table != row->table->id ||
	    join->channel != column(row, OUTBOX_COLUMN_CHANNEL)->natural)
		return 0;
	r = join->key.at ? 0 : row_begin(join, &engine->view, row, err);
	if (r < 0)
		return engine_spoil(engine, r);
	memcpy(join->requests + join->requests_bytes, request->bytes, request->len);
	join->requests_bytes += request->len;
	row->is_changed = false;
	return 0;
}

int outbox_join_flush(struct engine *engine, struct cell_error *err)
{
	int r = 0;

	if (engine->join.key.at && !engine_is_broken(engine))
		r = row_write(engine, err);
	outbox_join_reset(&engine->join);
	return r < 0 ? engine_spoil(engine, r) : 0;
}

int outbox_join_flush_for(struct engine *engine, const struct table_commit_request *in,
			  struct cell_error *err)
{
	for (size_t i = 0; engine->join.key.at && i < in->n_ranges; i++)
		if (in->ranges[i].table < in->n_tables &&
		    strcmp(in->tables[in->ranges[i].table].name, OUTBOX_TABLE) == 0)
			return outbox_join_flush(engine, err);
	return 0;
}

void outbox_join_reset(struct outbox_join *join)
{
	if (!join->table)
		return;
	cell_arena_deinit(&join->arena);
	*join = (struct outbox_join){ .is_allowed = join->is_allowed };
}
