#include "stamper.h"

#include "../engine/alter_rows.h"
#include "../engine/inside.h"
#include "columns.h"
#include "custom.h"

#include <cell/defaults.h>
#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/value_decimal.h>

/* Rows that a migration has in memory at a time. */
#define ROWS_PER_STEP 1024
/* A page is one message. It must hold the row also after a merge with other large columns. */
#define ROW_BYTES_MAX (CELL_MESSAGE_MAX_BYTES / 4)

struct ledger stamper_ledger(const struct stamper *stamper, const struct view *view,
			     const struct catalog_table *table, uint64_t now_us,
			     struct cell_arena *arena, struct cell_error *err)
{
	/* A table that is dropped and made again has another id, and so another writer. */
	uint64_t writer = stamper->identity + table->id;

	return (struct ledger){ view, table, writer ?: 1, now_us, arena, err };
}

/* The values of ROW; NULL if it is deleted. Returns as columns_show(). */
static int show(const struct ledger *ledger, const struct spread_row *row, struct value **ret)
{
	int r;

	*ret = NULL;
	if (!row->born)
		return 0;
	*ret = rows_values(ledger->table, ledger->arena);
	if (!*ret)
		r = -ENOMEM;
	else if (ledger_is_custom(ledger))
		r = custom_show(ledger, row, *ret);
	else
		r = columns_show(ledger->table->schema, row, *ret, ledger->arena);
	if (r < 0)
		return no_memory(ledger->err, "a row of '%s'", ledger->table->name);
	return r;
}

/* ---- a read that a merge has overtaken ---- */

static struct replaced *replaced_slot(struct stamper *stamper, const struct draft_row *row,
				      uint64_t version, uint64_t *ret_hash)
{
	const uint64_t head[] = { row->table->id, version };

	*ret_hash = fnv64(fnv64(FNV64_BASIS, head, sizeof head), row->key.at, row->key.len);
	return &stamper->replaced[(*ret_hash ^ *ret_hash >> 32) % STAMPER_REPLACED];
}

/* ROW as it was stored at VERSION, from the log of changes. 0 or CELL_STORE_ABSENT. */
static int row_then(struct stamper *stamper, struct draft *draft, const struct draft_row *row,
		    uint64_t version, struct cell_store_bytes *ret, struct cell_error *err)
{
	uint64_t hash;
	const struct replaced *slot = replaced_slot(stamper, row, version, &hash);
	struct record_change change;
	struct layout_key key;
	int r;

	if (slot->hash != hash || slot->version <= row->table->log_from)
		return CELL_STORE_ABSENT;
	layout_change(&key, slot->version, slot->n);
	r = cell_store_get(draft->view->txn, layout_bytes(&key), ret, err);
	if (r == 0)
		r = record_change_decode(&change, *ret, err);
	if (r)
		return r;
	/* The slot may be of a transaction that was given up. */
	if (change.table != row->table->id || !change.before.at ||
	    change.key.len != row->key.len ||
	    memcmp(change.key.at, row->key.at, row->key.len) != 0)
		return CELL_STORE_ABSENT;
	ret->len = change.before.len;
	ret->at = arena_copy(draft->arena, change.before.at, change.before.len);
	if (!ret->at)
		return no_memory(err, "a commit");
	return 0;
}

/*
 * Other nodes must not starve this one's writers. So if only merges came since the read, the
 * commit counts as made beside them: what it changed is measured from the row that it read.
 */
static int forgives(struct rider *rider, struct draft *draft,
		    const struct catalog_version *declared, struct cell_store_bytes key,
		    uint64_t version, struct cell_error *err)
{
	struct stamper *stamper = (struct stamper *)rider;
	const struct catalog_table *table = declared->table;
	struct ledger ledger =
		stamper_ledger(stamper, draft->view, table, 0, draft->arena, err);
	struct value *read = rows_values(table, draft->arena);
	struct cell_store_bytes stored;
	struct spread_record record;
	struct draft_row *row;
	int r;

	if (read)
		r = draft_row(draft, table, key, &row, err);
	else
		r = no_memory(err, "a commit");
	if (r == 0)
		r = ledger_get(&ledger, key, &record);
	if (r < 0 || !row->before || version < record.written)
		return r;
	r = row_then(stamper, draft, row, version, &stored, err);
	if (r == 0)
		r = rows_decode(draft->view, table, key, stored, read, draft->arena, err);
	if (r)
		return r < 0 ? r : 0;
	for (size_t i = 0; declared->knows && i < table->schema->n_columns; i++)
		if (!declared->knows[i])
			read[i] = row->before[i];
	row->read = read;
	return 1;
}

/* ---- commits ---- */

/* Add TAG to the early writes of MARK, unless it is known. */
static int early_note(const struct ledger *ledger, struct spread_known tag,
		      struct spread_mark *mark)
{
	struct spread_known *early = (struct spread_known *)mark->early, *added;
	int r = ledger_knows(ledger, &tag);

	if (r)
		return r < 0 ? r : 0;
	added = array_push(ledger->arena, early, mark->n_early);
	if (!added)
		return no_memory(ledger->err, "a commit");
	*added = tag;
	mark->early = early;
	return 0;
}

static int state_delete(const struct ledger *ledger, struct spread_row *row, uint64_t time)
{
	struct spread_mark mark = { .writer = ledger->writer, .time = time };
	int r = 0;

	for (const struct spread_stamp *at = row->stamps;
	     r == 0 && at < row->stamps + row->n_stamps; at++)
		r = early_note(ledger, (struct spread_known){ at->writer, at->place, 0 },
			       &mark);
	for (size_t i = 0; i < row->n_marks; i++)
		for (size_t j = 0; r == 0 && j < row->marks[i].n_early; j++)
			r = early_note(ledger, row->marks[i].early[j], &mark);
	if (r == 0 && stamps_delete(row, mark, ledger->arena) < 0)
		r = no_memory(ledger->err, "a commit");
	return r;
}

static int state_change(const struct ledger *ledger, struct spread_row *state,
			const struct draft_row *row, uint64_t time, uint64_t place)
{
	struct put put = { row->read ?: row->before, row->after, ledger->writer, place,
			   time };
	int r;

	if (state->born && row->was_deleted && (r = state_delete(ledger, state, time)) < 0)
		return r;
	if (!state->born)
		put.before = NULL;
	if (row->after &&
	    columns_stamp(ledger->table->schema, state, &put, ledger->arena) < 0)
		return no_memory(ledger->err, "a commit");
	return 0;
}

static int row_stamp(struct stamper *stamper, const struct ledger *ledger,
		     struct draft_row *row, uint64_t time, uint64_t version)
{
	struct spread_record was, record = { .written = version };
	struct spread_row state;
	uint64_t last;
	int r = ledger_get(ledger, row->key, &was);

	if (r < 0 || (r = ledger_last(ledger, &last)) < 0)
		return r;
	state = *was.row;
	if (ledger_is_custom(ledger))
		r = custom_stamp(ledger, &state, row, &stamper->clock, last + 1);
	else
		r = state_change(ledger, &state, row, time, last + 1);
	if (r < 0)
		return r;
	if (stamps_equal(&state, was.row))
		record.place = was.place;
	else
		state.writer = 0;
	if (spread_row_type.bound(&state) > ROW_BYTES_MAX && row->after)
		return cell_fail(
			ledger->err, CELL_INVALID_ARGUMENT,
			"%s is too large to send to other nodes; a row of a gossip table "
			"has at most %u MiB",
			rows_print(ledger->table, row->after, ledger->arena),
			ROW_BYTES_MAX >> 20);
	record.row = &state;
	r = show(ledger, &state, &row->after);
	if (r < 0)
		return r;
	return ledger_put(ledger, &was, &record);
}

/* Try the puts of custom tables out. */
static int check(struct rider *rider, struct engine *engine, struct draft *draft,
		 struct cell_error *err)
{
	const struct stamper *stamper = (struct stamper *)rider;
	int r = 0;

	for (const struct draft_row *row = draft->first; r == 0 && row; row = row->next) {
		const struct ledger ledger =
			stamper_ledger(stamper, draft->view, row->table,
				       (uint64_t)engine->now_us, draft->arena, err);
		const struct cell_arena_mark mark = cell_arena_mark(draft->arena);
		struct spread_record was;

		if (!row->is_changed || !row->after || !ledger_is_custom(&ledger))
			continue;
		r = ledger_get(&ledger, row->key, &was);
		if (r == 0)
			r = custom_check(&ledger, was.row, row, stamper->clock);
		cell_arena_rewind(draft->arena, mark);
	}
	return r;
}

static int stamp(struct rider *rider, struct engine *engine, struct draft *draft,
		 struct cell_error *err)
{
	struct stamper *stamper = (struct stamper *)rider;
	uint64_t time = hybrid_next(&stamper->clock, (uint64_t)engine->now_us);
	int r = 0;

	for (struct draft_row *row = draft->first; r == 0 && row; row = row->next) {
		struct ledger ledger =
			stamper_ledger(stamper, draft->view, row->table,
				       (uint64_t)engine->now_us, draft->arena, err);

		draft->is_rebased |= row->is_changed && row->read;
		if (row->is_changed && (row->before || row->after))
			r = row_stamp(stamper, &ledger, row, time, engine->meta.version + 1);
	}
	return r;
}

/* ---- changes from elsewhere ---- */

int intake_begin(struct intake *intake, struct stamper *stamper, struct engine *engine,
		 const struct catalog_table *table, struct cell_arena *arena,
		 struct cell_error *err)
{
	*intake = (struct intake){ .stamper = stamper,
				   .engine = engine,
				   .ledger = stamper_ledger(stamper, &engine->view, table,
							    (uint64_t)engine->now_us, arena,
							    err) };
	return draft_init(&intake->draft, &engine->view, engine->participants, arena, err);
}

/* Whether VALUES have the key of ROW, and can be read again. */
static int values_check(const struct ledger *ledger, const struct draft_row *row,
			const struct value *values)
{
	const struct catalog_table *table = ledger->table;
	struct cell_arena_mark mark = cell_arena_mark(ledger->arena);
	struct cell_store_bytes bytes;
	struct value *again;
	int r = rows_key(table, values, ledger->arena, &bytes, ledger->err);

	if (r == 0 &&
	    (bytes.len != row->key.len || memcmp(bytes.at, row->key.at, bytes.len) != 0))
		r = cell_fail(ledger->err, CELL_FAILED_PRECONDITION,
			      "a key does not fit the declaration here");
	if (r == 0 && table->schema->has_lists) {
		bytes = rows_wire_values(table, values, ledger->arena);
		again = rows_values(table, ledger->arena);
		if (bytes.at && again)
			r = row_decode(table->schema, bytes.at, bytes.len, again,
				       ledger->arena, ledger->err);
		else
			r = no_memory(ledger->err, "a row of '%s'", table->name);
	}
	cell_arena_rewind(ledger->arena, mark);
	return r;
}

static bool shows_the_same(const struct draft_row *row, const struct value *values)
{
	bool is_same = !row->after == !values;

	for (size_t i = 0; is_same && values && i < row->table->schema->n_columns; i++)
		is_same = value_is_same(&row->after[i], &values[i]) &&
			  (values[i].kind != VALUE_REAL ||
			   values[i].natural == row->after[i].natural);
	return is_same;
}

/* As intake_put(). If STATE is the one that WAS has, the row was migrated. */
static int state_take(struct intake *intake, const struct spread_record *was,
		      const struct spread_row *state, struct draft_row *row)
{
	const struct ledger *ledger = &intake->ledger;
	const struct draft_moment moment = engine_moment(intake->engine);
	struct spread_row filled = *state;
	struct spread_record record = { &filled, state == was->row ? was->place : 0,
					was->written };
	bool is_new_life = !was->row->born || !stamps_share_marks(state, was->row) ||
			   state->born > was->row->born + STAMPS_MARK_US;
	struct value *values;
	int r;

	if (state->born && !ledger_is_custom(ledger) &&
	    columns_fill(ledger->table->schema, &filled, record.place ? row->before : NULL,
			 &moment, ledger->arena))
		return no_memory(ledger->err, "a row of '%s'", ledger->table->name);
	if (filled.n_stamps != state->n_stamps)
		filled.writer = record.place = 0;
	r = show(ledger, &filled, &values);
	intake->n_unfit += r == COLUMNS_UNFIT;
	if (r >= 0 && values)
		r = values_check(ledger, row, values);
	if (r < 0)
		return r;
	if (!shows_the_same(row, values) || (is_new_life && values))
		draft_change(&intake->draft, row, values);
	if (is_new_life && values)
		record.written = intake->engine->meta.version + 1;
	return record.place && !ledger_seals(ledger, &filled)
		       ? 0
		       : ledger_put(ledger, was, &record);
}

int intake_put(struct intake *intake, const struct spread_record *was,
	       const struct spread_row *state)
{
	const struct ledger *ledger = &intake->ledger;
	struct draft_row *row;
	int r = draft_row(&intake->draft, ledger->table, ledger_key(was->row), &row,
			  ledger->err);

	intake->engine->is_dirty = true;
	intake->engine->grows |= state != NULL;
	if (r < 0)
		return r;
	if (state)
		return state_take(intake, was, state, row);
	if (row->after)
		draft_change(&intake->draft, row, NULL);
	return ledger_remove(ledger, was);
}

int intake_end(struct intake *intake, int r)
{
	struct engine *engine = intake->engine;
	uint32_t n = 0;

	if (r >= 0 && intake->draft.n_changed)
		r = engine_write(engine, &intake->draft, intake->ledger.err);
	if (r < 0)
		return engine_spoil(engine, r);
	for (const struct draft_row *row = intake->draft.first; row; row = row->next) {
		uint64_t hash;
		struct replaced *slot =
			replaced_slot(intake->stamper, row, row->version, &hash);

		if (row->is_changed && row->before)
			*slot = (struct replaced){ hash, engine->meta.version, n };
		n += row->is_changed && (row->before || row->after);
	}
	return 0;
}

/* ---- changes of a table ---- */

static int row_renew(struct intake *intake, const struct spread_record *was)
{
	return intake_put(intake, was, was->row);
}

/* VISIT some rows, from the key in FROM on, and move FROM on. 1 if there are more. */
static int rows_visit(struct intake *intake, struct layout_key *from,
		      int (*visit)(struct intake *, const struct spread_record *))
{
	struct ledger_entry *keys;
	size_t n;
	int r = ledger_keys(&intake->ledger, layout_bytes(from), ROWS_PER_STEP + 1, &keys,
			    &n);

	for (size_t i = 0; r == 0 && i < n && i < ROWS_PER_STEP; i++) {
		struct spread_record was;

		r = ledger_get(&intake->ledger, keys[i].key, &was);
		if (r == 0)
			r = visit(intake, &was);
	}
	r = intake_end(intake, r);
	if (r < 0 || n <= ROWS_PER_STEP)
		return r;
	from->len = 0;
	return layout_append(from, keys[n - 1].key.at, keys[n - 1].key.len);
}

/* A new column may have stamps already, which this node has only passed on until now. */
static int altered(struct rider *rider, struct engine *engine, uint32_t id,
		   struct cell_error *err)
{
	const struct catalog_table *table = catalog_by_id(engine->view.catalog, id);
	struct layout_key from = { .len = 0 };
	struct cell_arena arena;
	struct intake intake;
	int r = 0;

	for (const char *part = LEDGER_PARTS; !table && r == 0 && *part; part++) {
		ledger_part(&from, *part, id);
		r = alter_drop(engine, &from, err);
	}
	if (!table || (r = alter_rows_expect(engine, table, err)) < 0)
		return r;
	cell_arena_init(&arena, 0);
	do {
		cell_arena_reset(&arena);
		r = intake_begin(&intake, (struct stamper *)rider, engine, table, &arena,
				 err);
		if (r == 0)
			r = rows_visit(&intake, &from, row_renew);
		/* The migration has checked its rules only on the newest versions. */
		if (r >= 0 && intake.n_unfit && ledger_is_custom(&intake.ledger))
			r = cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"a version of a row of %s does not fit this declaration; first let the "
				"old program get and put each row",
				table->name);
	} while (r > 0);
	cell_arena_deinit(&arena);
	return r;
}

static int row_restore(struct intake *intake, const struct spread_record *was)
{
	const struct ledger *ledger = &intake->ledger;
	struct spread_stamp restored = { .column = STAMPS_RESTORED,
					 .writer = ledger->writer };
	struct spread_row row = *was->row;
	int r;

	if (!row.born)
		return 0;
	r = ledger_last(ledger, &restored.place);
	if (r < 0)
		return r;
	restored.place++;
	restored.time = hybrid_next(&intake->stamper->clock, ledger->now_us);
	if (ledger_is_custom(ledger))
		r = custom_restore(ledger, &row, &intake->stamper->clock, restored.place);
	else
		r = stamps_add(&row, &restored, 1, ledger->arena);
	if (r < 0)
		return no_memory(ledger->err, "a row of '%s'", ledger->table->name);
	row.writer = 0;
	return intake_put(intake, was, &row);
}

/* The table with the lowest id from ID on, or NULL. */
static const struct catalog_table *table_from(const struct engine *engine, uint32_t id)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(engine->view.catalog, &n);
	const struct catalog_table *first = NULL;

	for (size_t i = 0; i < n; i++)
		if (tables[i]->id >= id && (!first || tables[i]->id < first->id))
			first = tables[i];
	return first;
}

int stamper_restore(struct stamper *stamper, struct engine *engine,
		    struct restore_cursor *cursor, struct cell_arena *arena,
		    struct cell_error *err)
{
	const struct catalog_table *table = table_from(engine, cursor->table);
	struct intake intake;
	int r;

	cursor->is_done = !table;
	if (!table)
		return 0;
	if (table->id != cursor->table)
		*cursor = (struct restore_cursor){ .table = table->id };
	r = intake_begin(&intake, stamper, engine, table, arena, err);
	if (r == 0)
		r = rows_visit(&intake, &cursor->from, row_restore);
	if (r == 0)
		*cursor = (struct restore_cursor){ .table = table->id + 1 };
	return r < 0 ? r : 0;
}

void stamper_init(struct stamper *stamper, struct engine *engine, uint64_t identity)
{
	stamper->rider = (struct rider){
		.forgives = forgives, .check = check, .stamp = stamp, .altered = altered
	};
	stamper->identity = identity;
	engine->rider = &stamper->rider;
}
