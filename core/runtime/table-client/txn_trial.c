#include "txn_trial.h"

#include "../libcell/base/clock.h"
#include "txn_origin.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/transient.h>
#include <cell/internal/table/trial_note.h>
#include <cell/stream.h>

/* The owner may add a trigger at any time. */
#define KNOWN_NS (2 * UINT64_C(1000000000))
/* Behind more writes than these, a get guesses. */
#define TRIED_WRITES_MAX 16
/* Behind more than these, a write is kept without a trial that would repeat them all. */
#define REPEATED_WRITES_MAX 64
/* A process may forget that its guesses are wrong. */
#define GUESSING_RUNS_MAX 8

/* ---- traits ---- */

static bool may_be_adopted(const struct cell_table *table)
{
	if (table_database_is_default(table->ref))
		return false;
	return table_engine_has(table_engine_of_cell(table->ref->cell), ENGINE_TRIALS);
}

static int traits_ask(struct cell_call *call, const struct cell_table *table,
		      struct known_traits *known)
{
	const struct table_table_ref ref = table_ref_of(table);
	const struct query_request request = { .text = "", .asks_traits = &ref };
	struct cell_stream *stream =
		cell_stream_open(call, table->ref, &query_queries_methods[0], &request);

	for (const struct query_item *item; (item = cell_stream_recv(stream));) {
		if (!item->traits)
			continue;
		known->is_adopted = item->traits->is_adopted;
		known->changes_rows =
			item->traits->changes_rows || item->traits->has_triggers;
		known->compares_loosely = item->traits->compares_loosely;
		known->changes_others =
			item->traits->changes_others || item->traits->has_triggers;
		known->cascades = item->traits->cascades;
		known->follows = item->traits->follows;
		known->holds = item->traits->holds;
		known->hides_defaults = item->traits->hides_defaults;
		known->sees_inserts = item->traits->sees_inserts;
		known->acts_on_inserts = item->traits->acts_on_inserts;
		known->statement_triggers = item->traits->statement_triggers;
		known->refers_to_itself = item->traits->refers_to_itself;
		known->generation = item->traits->generation;
		known->now_us = item->traits->now_us;
	}
	return cell_stream_end(stream, NULL);
}

struct known_traits *table_traits_find(struct cell_call *call, const struct cell_table *table)
{
	struct tables *all = tables_get(call);
	/* A tool names each table by the version 0. */
	uint64_t id = table->version + fnv32_text(table->name);
	struct known_traits *known;

	if (!all)
		return NULL;
	if (call->to_cell)
		id ^= fnv32_text(call->to_cell);
	known = &all->traits[id % (sizeof all->traits / sizeof *all->traits)];
	if (known->id != id)
		*known = (struct known_traits){ .id = id };
	return known;
}

/* With IS_FRESH, the cache answers only for a table of Cell's. */
static int traits_get(struct cell_call *call, const struct cell_table *table, bool is_fresh,
		      struct known_traits *ret)
{
	struct known_traits *known;
	uint64_t now_ns;
	int r;

	*ret = (struct known_traits){ 0 };
	if (!may_be_adopted(table))
		return 0;
	known = table_traits_find(call, table);
	if (!known)
		return -ENOMEM;
	*ret = *known;
	now_ns = clock_now_ns();
	if (now_ns < known->until_ns && !(is_fresh && known->is_adopted))
		return 0;
	*ret = (struct known_traits){ .id = known->id,
				      .defeats_guesses = known->defeats_guesses,
				      .cursor_rows = known->cursor_rows };
	r = traits_ask(call, table, ret);
	if (r < 0 && table_provisioned(call, table, &r))
		r = traits_ask(call, table, ret);
	if (table_status_is_transient(r))
		return r;
	/* An older cell refuses the question. Any other failure comes again with the read. */
	ret->until_ns = now_ns + KNOWN_NS;
	/* A table that is missing now may be there for the next call. */
	if (r == CELL_FAILED_PRECONDITION)
		ret->until_ns = 0;
	*known = *ret;
	return 0;
}

int table_traits(struct cell_call *call, const struct cell_table *table,
		 struct known_traits *ret)
{
	return traits_get(call, table, false, ret);
}

int table_traits_renew(struct cell_call *call, const struct cell_table *table,
		       struct known_traits *ret)
{
	struct known_traits *known = table_traits_find(call, table);

	if (known)
		known->until_ns = 0;
	return table_traits(call, table, ret);
}

/* The commit must find that the table of WHERE has no trigger. */
static int plain_note(struct cell_call *call, struct txn_table *where)
{
	const struct table_table_ref ref = table_ref_of(where->table);
	const struct query_request request = { .text = "",
					       .asks_traits = &ref,
					       .limit = TRIAL_NOTE_PLAIN };
	const uint8_t mark[TRIAL_MARK_SIZE] = { UINT8_MAX };
	const struct table_range_read range = { .n_mark = sizeof mark, .mark = mark };
	int r;

	if (where->has_plain_note)
		return 0;
	r = table_replay_note(call, where->table->ref, &request, &range);
	where->has_plain_note = r == 0;
	return r;
}

/* The owner may add a trigger or a cascade before the commit, which a read did not show. */
static int traits_note(struct cell_call *call, struct txn_table *where,
		       const struct known_traits *traits)
{
	const struct table_table_ref ref = table_ref_of(where->table);
	const struct query_request request = { .text = "", .asks_traits = &ref };
	const uint8_t mark[TRIAL_MARK_SIZE] = { TRIAL_TRAIT_BITS(*traits) };
	const struct table_range_read range = { .n_mark = sizeof mark, .mark = mark };
	int r;

	if (where->has_traits_note || !traits->now_us || traits_have_triggers(traits))
		return 0;
	if (!traits->is_adopted || txn_party_is_held(where->party))
		return plain_note(call, where);
	r = table_replay_note(call, where->table->ref, &request, &range);
	where->has_traits_note = r == 0;
	return r;
}

/* Each transaction asks once, so that it knows each trigger from before its time. */
static int txn_traits(struct cell_call *call, struct txn_table *where,
		      struct known_traits *ret)
{
	const int r = traits_get(call, where->table, !where->has_traits, ret);

	if (r < 0)
		return r;
	where->has_traits = true;
	where->is_adopted = ret->is_adopted;
	return traits_note(call, where, ret);
}

static bool may_insert(const struct txn *txn, const struct txn_table *where)
{
	for (const struct txn_write *at = txn->writes; at; at = at->next)
		if (at->row->table == where &&
		    (at->kind == TABLE_WRITE_KIND_INSERT || at->kind == TABLE_WRITE_KIND_PUT))
			return true;
	return false;
}

static bool needs_origin(const struct txn *txn, const struct txn_table *where,
			 const struct known_traits *traits, bool is_query)
{
	if (!traits->now_us)
		return false;
	if (traits_have_triggers(traits) || (traits->is_adopted && where->has_defaults))
		return true;
	/* A generated column may show such a default. */
	return traits->hides_defaults && (is_query || traits->changes_rows) &&
	       may_insert(txn, where);
}

int txn_trial_find_origin(struct cell_call *call, struct txn_party *party, bool is_query)
{
	for (struct txn_table *it = call_txn(call)->tables; it; it = it->next) {
		struct known_traits traits;
		int r;

		if (it->party != party || !it->n_writes || (party->origin && it->has_traits))
			continue;
		r = txn_traits(call, it, &traits);
		if (r == 0 && !party->origin &&
		    needs_origin(call_txn(call), it, &traits, is_query))
			r = txn_origin_open(call, party, &traits);
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---- which reads ---- */

static bool has_text_key(const struct cell_table *table)
{
	for (size_t i = 0; i < table->keys[0].n; i++) {
		const uint8_t kind = table->columns[table->keys[0].columns[i]].kind;

		if (kind == CELL_COLUMN_TEXT || kind == CELL_COLUMN_CHARS)
			return true;
	}
	return false;
}

/* Whether the writes of WHERE may look different in the database. */
static int own_writes_differ(struct cell_call *call, const struct txn_table *where,
			     const struct known_traits *traits, const void *row, bool *ret)
{
	struct txn_named named;
	int r;

	*ret = traits->changes_rows || where->has_defaults;
	if (traits->compares_loosely && (!row || has_text_key(where->table))) {
		*ret = true;
		return 0;
	}
	if (!*ret || !row)
		return 0;
	r = table_txn_name(call, where->table, row, &named);
	*ret = r == 0 && named.row && named.row->write;
	return r;
}

int txn_trial_is_needed(struct cell_call *call, const struct cell_table *table,
			const void *row, bool *ret)
{
	struct txn_table *read;
	struct known_traits traits;
	bool has_cascade = false;
	int r;

	*ret = false;
	if (!call_has_txn(call) || !call_txn(call)->n_writes || !may_be_adopted(table))
		return 0;
	read = table_txn_table(call, table);
	if (!read)
		return CELL_RESOURCE_EXHAUSTED;
	*ret = txn_party_is_held(read->party);
	if (*ret)
		return 0;
	for (struct txn_table *it = call_txn(call)->tables; it; it = it->next) {
		if (it->party != read->party || !it->n_writes)
			continue;
		r = txn_traits(call, it, &traits);
		if (r < 0)
			return r;
		*ret = traits.changes_others;
		if (!*ret && it == read && traits.is_adopted)
			r = own_writes_differ(call, it, &traits, row, ret);
		if (r < 0 || *ret)
			return r;
		has_cascade |= traits.cascades && it->has_deletions;
	}
	if (!has_cascade)
		return 0;
	r = txn_traits(call, read, &traits);
	*ret = traits.follows;
	return r;
}

/* ---- notes for the commit ---- */

static bool is_kept(const struct txn_write *write)
{
	return write && table_txn_write_at(write->row, write->number) == write;
}

/* In a table of Cell's, a cascade waits for all writes. So those cannot come in parts. */
static bool may_continue(struct cell_call *call, const struct txn_party *party,
			 const struct txn_write *last)
{
	bool deletes = false, follows = false;

	if (!is_kept(party->noted) || party->noted->number > last->number)
		return false;
	for (const struct txn_table *it = call_txn(call)->tables; it; it = it->next) {
		struct known_traits traits;

		if (it->party != party)
			continue;
		if (table_traits(call, it->table, &traits) < 0)
			return false;
		deletes |= !traits.is_adopted && it->has_deletions;
		follows |= traits.follows;
	}
	return !deletes || !follows;
}

/*
 * Note READ behind the writes up to LAST. If those were taken back, it must have them in its
 * `joined`. Otherwise the note gets only the writes that the note before it lacks.
 */
static int note_add(struct cell_call *call, const struct cell_table *table,
		    struct query_request read, const struct txn_write *last,
		    const uint8_t mark[static TRIAL_MARK_SIZE])
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_range_read range = { .n_mark = TRIAL_MARK_SIZE, .mark = mark };
	struct txn_party *party = table_txn_party(call, table->ref);
	const struct txn_write *at = call_txn(call)->writes, *before = NULL;
	struct table_commit_request joined = { 0 };
	struct table_write *writes = NULL;

	if (!party)
		return table_txn_too_large(call);
	if (txn_party_is_held(party))
		return 0;
	read.n_tables = 0;
	if (!is_kept(last)) {
		party->noted = NULL;
		return table_replay_note(call, table->ref, &read, &range);
	}
	if (may_continue(call, party, last)) {
		read.limit |= TRIAL_NOTE_CONTINUES;
		before = party->noted;
		at = before->next;
	}
	for (; at && at->number <= last->number; at = at->next) {
		if (at != last)
			before = at;
		if (at->row->table->party != party)
			continue;
		if (!array_push(&scratch, writes, joined.n_writes))
			return table_txn_too_large(call);
		writes[joined.n_writes - 1] = txn_write_sent(at, at->row->table->number);
	}
	joined.writes = writes;
	read.joined = &joined;
	party->noted = read.limit & TRIAL_NOTE_CONFLICTS ? before : last;
	return table_replay_note(call, table->ref, &read, &range);
}

int txn_trial_note_conflict(struct cell_call *call, const struct cell_table *table)
{
	const struct query_request none = { .text = "", .limit = TRIAL_NOTE_CONFLICTS };

	return note_add(call, table, none, call_txn(call)->last_write,
			(uint8_t[TRIAL_MARK_SIZE]){ 0 });
}

bool txn_trial_may_guess(struct cell_call *call, const struct cell_table *table)
{
	struct txn_party *party = table_txn_party(call, table->ref);
	const struct known_traits *known;

	/* A failure comes again with the trial. */
	if (!party || party->n_writes <= TRIED_WRITES_MAX ||
	    txn_trial_find_origin(call, party, false) < 0 || txn_party_is_held(party))
		return false;
	known = table_traits_find(call, table);
	return known && !known->defeats_guesses && call_txn(call)->runs <= GUESSING_RUNS_MAX;
}

int txn_trial_note_guess(struct cell_call *call, const struct cell_table *table, unsigned key,
			 const void *row, uint64_t version)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	struct table_get_request get = { .table = &ref, .index = key };
	const struct query_request read = { .text = "",
					    .get = &get,
					    .limit = TRIAL_NOTE_GUESSED };
	uint8_t mark[TRIAL_MARK_SIZE] = { 0 };
	const int r = table_key_bytes(call, table, key, table->keys[key].n, row, &scratch,
				      &get.key, &get.n_key);

	if (r < 0)
		return r;
	cell_store_u64(mark, version);
	call_txn(call)->frozen = call_txn(call)->n_writes;
	return note_add(call, table, read, call_txn(call)->last_write, mark);
}

void txn_trial_learn(struct cell_call *call)
{
	struct table_violation wrong;

	if (!cell_error_detail(call, &table_violation_type, &wrong))
		return;
	for (const struct txn_table *it = call_txn(call)->tables; it; it = it->next) {
		struct cell_call to = table_txn_call_to(call, it->party);
		struct known_traits *known;

		if (strcmp(it->table->name, wrong.table) != 0)
			continue;
		known = table_traits_find(&to, it->table);
		if (!known)
			continue;
		known->defeats_guesses = true;
		known->until_ns = 0;
	}
}

/* ---- the trial ---- */

int txn_trial_begin(struct cell_call *call, const struct cell_table *table,
		    struct txn_gaps gaps, struct cell_arena *arena, struct txn_trial *ret)
{
	struct txn *txn = call_txn(call);
	const struct cell_query query = { .ref = table->ref };
	const struct cell_statement statement = { .query = &query,
						  .tables = &table,
						  .n_tables = 1 };
	struct table_table_ref *ref = cell_arena_alloc(arena, sizeof *ref);
	/* A patch may bring a row into the range, so that row counts as read. */
	const int r = table_txn_settle(call, table);

	*ret = (struct txn_trial){ .table = table,
				   .arena = arena,
				   .request = { .text = "", .n_tables = 1, .tables = ref } };
	if (!ref)
		return no_memory(cell_error_slot(call), "a read of %s", table->name);
	/* A trigger may have made that row. */
	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	*ref = table_ref_of(table);
	if (!txn_gaps_are_open(gaps))
		ret->last = txn->last_write;
	if (!gaps.last)
		txn->frozen = txn->n_writes;
	return table_replay_join(call, &statement, gaps, arena, &ret->request);
}

static int row_add(struct cell_call *call, struct txn_trial *trial, struct cell_bytes bytes)
{
	const struct table_row_type type = table_row_type_of(trial->table);
	void *row = cell_arena_alloc(trial->arena, type.size);

	if (!row || !array_push(trial->arena, trial->rows, trial->n_rows))
		return no_memory(cell_error_slot(call), "the rows of %s", type.name);
	trial->rows[trial->n_rows - 1] = row;
	return table_row_decode(&type, row, bytes.at, bytes.len, 0, trial->arena,
				cell_error_slot(call));
}

static int trial_ask(struct cell_call *call, struct txn_trial *trial,
		     uint8_t ret_mark[static TRIAL_MARK_SIZE])
{
	struct cell_ref *ref = trial->table->ref;
	struct cell_stream *stream =
		cell_stream_open(call, ref, &query_queries_methods[0], &trial->request);
	int r = 0;

	for (const struct query_item *item; r == 0 && (item = cell_stream_recv(stream));) {
		trial->count = item->rows_read;
		if (item->n_ranges && item->ranges[0].n_mark == TRIAL_MARK_SIZE)
			memcpy(ret_mark, item->ranges[0].mark, TRIAL_MARK_SIZE);
		for (size_t i = 0; r == 0 && i < item->n_rows; i++)
			r = row_add(call, trial, item->rows[i]);
	}
	if (r < 0) {
		const struct cell_error error = *cell_error(call);

		(void)cell_stream_end(stream, NULL);
		*cell_error_slot(call) = error;
		return r;
	}
	r = cell_stream_end(stream, NULL);
	return r < 0 ? table_replay_explain(call, ref, trial->arena, r) : 0;
}

int txn_trial_run(struct cell_call *call, struct txn_trial *trial)
{
	uint8_t mark[TRIAL_MARK_SIZE] = { 0 };

	return trial_ask(call, trial, mark)
		       ?: note_add(call, trial->table, trial->request, trial->last, mark);
}

static int check_run(struct cell_call *call, const struct cell_table *table,
		     struct txn_gaps gaps, void *)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	const struct table_scan_request first = { .table = &ref, .limit = 1, .where = "" };
	struct txn_trial trial;
	const int r = txn_trial_begin(call, table, gaps, &scratch, &trial);

	if (r < 0)
		return r;
	trial.request.scan = &first;
	trial.request.only_counts = true;
	return trial_ask(call, &trial, (uint8_t[TRIAL_MARK_SIZE]){ 0 });
}

int txn_trial_check(struct cell_call *call, const struct cell_table *table)
{
	return check_run(call, table, (struct txn_gaps){ 0 }, NULL);
}

/* ---- while a rule is broken ---- */

typedef int trial_fn(struct cell_call *call, const struct cell_table *table,
		     struct txn_gaps gaps, void *userdata);

static bool broke_rule(int status)
{
	return status == CELL_FAILED_PRECONDITION || status == CELL_ALREADY_EXISTS ||
	       status == CELL_OUT_OF_RANGE || status == CELL_INVALID_ARGUMENT;
}

/* Whether GAPS has a write to a table of Cell's with triggers. A read would miss their work.
 */
static bool gaps_hide_triggers(struct cell_call *call, const struct txn_party *party,
			       struct txn_gaps gaps)
{
	for (struct txn_table *it = call_txn(call)->tables; it; it = it->next) {
		struct known_traits traits;

		if (it->party != party || !txn_gaps_touch(gaps, it))
			continue;
		if (txn_traits(call, it, &traits) < 0)
			return true;
		if (!traits.is_adopted && traits_have_triggers(&traits))
			return true;
	}
	return false;
}

/*
 * Call RUN with the smallest gaps that let it pass. Any other write to an adopted table would
 * fail the commit as well, so its error is the result.
 */
static int gaps_find(struct cell_call *call, const struct cell_table *table, trial_fn *run,
		     void *userdata, struct txn_gaps *ret)
{
	struct txn *txn = call_txn(call);
	const struct txn_party *party = table_txn_party(call, table->ref);
	const struct txn_write *last = txn->last_write;
	const struct txn_gaps all[] = { { 0 },
					{ .last = last },
					{ .has_own = true },
					{ .last = last, .has_own = true } };
	const uint64_t frozen = txn->frozen;
	int r = 0;

	if (!party)
		return table_txn_too_large(call);
	for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
		const bool is_sent = txn_party_is_held(party) && party->origin->sent == last;

		if ((all[i].last && is_sent) || gaps_hide_triggers(call, party, all[i]))
			continue;
		*ret = all[i];
		r = run(call, table, all[i], userdata);
		if (!broke_rule(r))
			return r;
		if (!txn_party_is_held(party) || party->origin->sent != last)
			txn->frozen = frozen;
	}
	return r;
}

int txn_trial_plan_scan(struct cell_call *call, const struct cell_table *table,
			bool *ret_is_needed, struct txn_gaps *ret_gaps)
{
	const int r = txn_trial_is_needed(call, table, NULL, ret_is_needed);

	*ret_gaps = (struct txn_gaps){ 0 };
	if (r < 0 || !*ret_is_needed)
		return r;
	return gaps_find(call, table, check_run, NULL, ret_gaps);
}

int txn_trial_keep_last(struct cell_call *call, struct txn_table *where)
{
	struct known_traits traits;
	struct txn_gaps gaps;
	int r = txn_traits(call, where, &traits);

	if (r < 0 || !traits_have_triggers(&traits))
		return r;
	if (!traits.holds && where->party->n_writes > REPEATED_WRITES_MAX) {
		call_txn(call)->frozen = call_txn(call)->n_writes;
		return 0;
	}
	/* A trial freezes the writes that it makes. The commit reports an earlier broken
	 * rule. */
	r = gaps_find(call, where->table, check_run, NULL, &gaps);
	return broke_rule(r) ? 0 : r;
}

/* ---- gets and counts ---- */

/* The commit must find the stored row of GET, or its absence, as it is now. */
static int stored_note(struct cell_call *call, const struct cell_table *table,
		       const struct table_get_request *get, const void *row)
{
	const struct table_scan_request range = { .index = get->index,
						  .n_from = get->n_key,
						  .from = get->key,
						  .n_to = get->n_key,
						  .to = get->key };
	struct table_fetched fetched;
	struct txn_named named;
	int r = table_fetch(call, table, get->index, row, &fetched);

	if (r < 0)
		return r;
	if (!fetched.found && get->index)
		return table_count_range(call, table, range, &(uint64_t){ 0 });
	if (fetched.found)
		row = fetched.row;
	return table_txn_name(call, table, row, &named)
		       ?: table_txn_note_read(call, table, &named, row, fetched.version);
}

struct getting {
	const struct table_get_request *get;
	const void *found; /* or NULL */
};

static int get_run(struct cell_call *call, const struct cell_table *table,
		   struct txn_gaps gaps, void *userdata)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct getting *it = userdata;
	struct txn_trial trial;
	int r = txn_trial_begin(call, table, gaps, &scratch, &trial);

	if (r < 0)
		return r;
	trial.request.get = it->get;
	trial.arena = &call->root->arena;
	r = txn_trial_run(call, &trial);
	if (r == 0 && trial.n_rows)
		it->found = trial.rows[0];
	return r;
}

int txn_trial_get(struct cell_call *call, const struct cell_table *table, unsigned key,
		  const void *row, void *ret_row, struct txn_gaps *ret_gaps)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	struct table_get_request get = { .table = &ref, .index = key };
	struct getting it = { .get = &get };
	int r = table_key_bytes(call, table, key, table->keys[key].n, row, &scratch, &get.key,
				&get.n_key);

	if (r == 0)
		r = stored_note(call, table, &get, row)
			    ?: gaps_find(call, table, get_run, &it, ret_gaps);
	if (r < 0)
		return r;
	if (!it.found)
		return table_not_found(call, table, key, row);
	memcpy(ret_row, it.found, table->row_size);
	return 0;
}

int txn_trial_count(struct cell_call *call, const struct cell_table *table,
		    struct table_scan_request range, struct txn_gaps gaps, uint64_t *ret_n)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	struct txn_trial trial;
	int r = table_count_range(call, table, range, &(uint64_t){ 0 })
			?: txn_trial_begin(call, table, gaps, &scratch, &trial);

	if (r < 0)
		return r;
	range.table = &ref;
	range.limit = 0;
	range.where = "";
	trial.request.scan = &range;
	trial.request.only_counts = true;
	r = txn_trial_run(call, &trial);
	if (r == 0)
		*ret_n = trial.count;
	return r;
}
