#include "exchange.h"

#include "columns.h"
#include "custom.h"
#include "versions.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>

size_t exchange_page_entries = 2048;

/* Of a page's rows, unless one has more. */
#define PAGE_BYTES (256u * 1024)
/* A request that waits, and its page, say only what rose so lately. */
#define LATELY_US (60ull * 1000000)
/* So every so many requests are prompt. */
#define WAITS_MAX 256

static struct cell_store_bytes bytes_of(const uint8_t *at, size_t len)
{
	return (struct cell_store_bytes){ len ? (const void *)at : "", len };
}

static int key_order(struct cell_store_bytes a, struct cell_store_bytes b)
{
	int order = memcmp(a.at, b.at, a.len < b.len ? a.len : b.len);

	if (order)
		return order;
	return (a.len > b.len) - (a.len < b.len);
}

static int known_order(const void *a, const void *b)
{
	const struct spread_known *x = a, *y = b;

	return (x->writer > y->writer) - (x->writer < y->writer);
}

static bool knows(const struct spread_known *all, size_t n, uint64_t writer, uint64_t place)
{
	const struct spread_known key = { .writer = writer };
	const struct spread_known *known =
		n ? bsearch(&key, all, n, sizeof key, known_order) : NULL;

	return known && known->place >= place;
}

static int known_list(const struct ledger *ledger, bool is_all,
		      const struct spread_known **ret, size_t *ret_n)
{
	return ledger_all_known(ledger, is_all ? 0 : ledger->now_us - LATELY_US, ret, ret_n);
}

/* ---- the node that is asked ---- */

const struct catalog_table *exchange_table(const struct view *view,
					   const struct spread_wish *request)
{
	const struct catalog_table *table = catalog_by_name(view->catalog, request->shared,
							    request->store, request->name);

	if (!table)
		table = catalog_renamed_from(view->catalog, request->shared, request->store,
					     request->name);
	if (!table)
		table = catalog_by_name(view->catalog, request->shared, request->store,
					request->former_name);
	return table;
}

int exchange_news(const struct ledger *ledger, const struct spread_wish *request)
{
	struct spread_known own;
	uint64_t last;
	int r;

	if (request->is_prompt || request->writer != ledger->writer)
		return NEWS_NOW;
	r = ledger_last(ledger, &last);
	if (r < 0)
		return r;
	if (last <= request->after)
		return NEWS_NONE;
	r = ledger_known(ledger, ledger->writer, &own);
	if (r < 0)
		return r;
	return own.place > request->after ? NEWS_NOW : NEWS_HEARD;
}

/* Put the rows of N ENTRIES into PAGE, until it is full. *ret_n entries are dealt with. */
static int rows_send(const struct ledger *ledger, const struct spread_wish *request,
		     const struct ledger_entry *entries, size_t n, struct spread_page *page,
		     size_t *ret_n)
{
	struct spread_row *rows = NULL, *row;
	size_t i, bytes = 0;

	for (i = 0; i < n && i < exchange_page_entries; i++) {
		const struct spread_known *tag = &entries[i].tag;
		struct spread_record record;
		int r;

		if (!request->is_copy &&
		    (tag->writer == request->self ||
		     knows(request->known, request->n_known, tag->writer, tag->place)))
			continue;
		r = ledger_get(ledger, entries[i].key, &record);
		if (r < 0)
			return r;
		bytes += spread_row_type.bound(record.row);
		if (rows && bytes > PAGE_BYTES)
			break;
		row = array_push(ledger->arena, rows, page->n_rows);
		if (!row)
			return no_memory(ledger->err, "a page of rows");
		*row = *record.row;
	}
	page->rows = rows;
	*ret_n = i;
	return 0;
}

int exchange_answer(const struct ledger *ledger, const struct spread_wish *request,
		    struct spread_page *page)
{
	const struct schema *schema = ledger->table->schema;
	uint64_t after = request->writer == ledger->writer ? request->after : 0;
	size_t n = 0, sent = 0, max = exchange_page_entries + 1;
	bool tells_all = request->is_prompt || !after;
	struct ledger_entry *entries;
	int r;

	/* An older celldb would take the versions for columns that it does not know. */
	if (ledger_is_custom(ledger) && !request->is_custom)
		return cell_fail(ledger->err, CELL_FAILED_PRECONDITION,
				 "it is custom there, and gossip here");
	if (request->is_copy)
		r = ledger_keys(ledger, bytes_of(request->from, request->n_from), max,
				&entries, &n);
	else
		r = ledger_list(ledger, LEDGER_ORDER, after + 1, max, &entries, &n);
	if (r == 0)
		r = rows_send(ledger, request, entries, n, page, &sent);
	if (r == 0)
		r = ledger_last(ledger, &page->last);
	/* With a delete, the asker must learn which writes it has seen. */
	for (size_t i = 0; i < page->n_rows; i++)
		tells_all |= page->rows[i].n_marks > 0;
	if (r == 0)
		r = known_list(ledger, tells_all, &page->known, &page->n_known);
	if (r < 0)
		return r;
	page->writer = ledger->writer;
	page->now = ledger->now_us;
	page->after = sent < n && !request->is_copy ? entries[sent].number - 1 : page->last;
	if (sent < n && request->is_copy) {
		page->next = entries[sent].key.at;
		page->n_next = entries[sent].key.len;
	}
	if (request->version == schema->version)
		return 0;
	page->declaration = message_clone(ledger->arena, &table_table_type, schema->told);
	if (!page->declaration)
		return no_memory(ledger->err, "a page of rows");
	return 0;
}

/* ---- sessions ---- */

int session_ask(const struct session *session, const struct ledger *ledger,
		struct spread_wish *request)
{
	const struct table_table *declaration = ledger->table->schema->told;

	*request = (struct spread_wish){
		.store = cell_arena_strdup(ledger->arena, declaration->store),
		.name = cell_arena_strdup(ledger->arena, declaration->name),
		.former_name = cell_arena_strdup(ledger->arena, former_name(declaration)),
		.shared = declaration->shared,
		.version = ledger->table->schema->version,
		.self = ledger->writer,
		.writer = session->writer,
		.after = session->after,
		.is_prompt = !session->may_wait,
		.is_copy = session->is_copying,
		.from = session->from.bytes,
		.n_from = session->from.len,
		.is_custom = ledger_is_custom(ledger),
	};
	if (!request->store || !request->name || !request->former_name)
		return no_memory(ledger->err, "a request for rows");
	return known_list(ledger, request->is_prompt, &request->known, &request->n_known);
}

bool session_receive(const struct session *session, uint32_t table,
		     const struct spread_page *page, struct spread_taking *taking)
{
	/* Later pages of a copy know of changes to rows that it has passed. */
	const struct spread_page *first = session->first.writer ? &session->first : page;

	*taking = (struct spread_taking){ .table = table,
					  .page = page,
					  .is_copy = session->is_copying,
					  .from = session->from.bytes,
					  .n_from = session->from.len,
					  .known = first->known,
					  .n_known = first->n_known };
	return page->writer && page->writer == first->writer;
}

void session_break(struct session *session)
{
	if (session->is_copying) {
		*session->copier = NULL;
		cell_arena_reset(session->arena);
	}
	session->first = (struct spread_page){ 0 };
	session->is_copying = session->may_wait = false;
	session->from.len = session->n_waited = 0;
}

int session_advance(struct session *session, const struct spread_page *page,
		    const struct taken *taken, struct cell_error *err)
{
	bool was_prompt = !session->may_wait;

	if (!taken || taken->is_behind) {
		session_break(session);
		session->may_wait = !page->writer && was_prompt;
		if (session->may_wait)
			session->writer = session->after = session->last = 0;
		session->is_copying = taken && !session_must_wait(session);
		if (session->is_copying)
			*session->copier = session;
		return 0;
	}
	if (session->is_copying && !session->first.writer) {
		struct spread_page first = *page;

		first.n_rows = 0;
		if (message_copy(session->arena, &spread_page_type, &first, &session->first,
				 err) < 0)
			return -ENOMEM;
	}
	if (session->is_copying && !taken->is_whole) {
		session->from = taken->from;
		return 0;
	}
	session->writer = page->writer;
	session->after = session->is_copying ? session->first.after : page->after;
	session->last = page->last;
	session->n_waited = was_prompt ? 0 : session->n_waited + 1;
	session->may_wait = taken->is_whole && session->n_waited < WAITS_MAX;
	if (session->is_copying)
		session_break(session);
	return 0;
}

/* ---- taking a page ---- */

static int page_check(const struct ledger *ledger, const struct spread_taking *in)
{
	const struct spread_page *page = in->page;
	const size_t key_max = CELL_STORE_KEY_MAX - LAYOUT_ROWS_SIZE;
	bool is_good = page->n_next <= key_max;
	int r = 0;

	if (page->declaration)
		r = columns_agree(ledger->table->schema, page->declaration, ledger->err);
	for (size_t i = 1; i < page->n_known; i++)
		is_good &= page->known[i - 1].writer < page->known[i].writer;
	for (size_t i = 0; r == 0 && i < page->n_rows; i++) {
		is_good &= page->rows[i].n_key <= key_max &&
			   (!in->is_copy || !i ||
			    key_order(ledger_key(&page->rows[i - 1]),
				      ledger_key(&page->rows[i])) < 0);
		if (ledger_is_custom(ledger))
			r = versions_check(&page->rows[i], ledger->err);
		else
			r = stamps_check(&page->rows[i], ledger->err);
	}
	if (r < 0 || is_good)
		return r;
	return cell_fail(ledger->err, CELL_INVALID_ARGUMENT,
			 "a page of rows is out of order");
}

/* Whether the other node has forgotten a delete that this one never had. */
static bool is_behind(const struct spread_page *ours, const struct spread_page *page)
{
	for (size_t i = 0; i < page->n_known; i++)
		if (page->known[i].forgotten &&
		    !knows(ours->known, ours->n_known, page->known[i].writer,
			   page->known[i].forgotten))
			return true;
	return false;
}

bool exchange_has_missed(const struct spread_wish *request, const struct spread_page *page)
{
	const struct spread_page ours = { .known = request->known, .n_known = request->n_known };

	return page->n_rows || is_behind(&ours, page);
}

/*
 * Whether the node of PAGE has had each write in ROW. Its tag alone does not say: a merge or
 * a migration makes a new tag, too.
 */
static bool page_knows(const struct spread_page *page, const struct spread_row *row)
{
	const struct spread_known *all = page->known;
	size_t n = page->n_known, n_writes = 0, n_had = 0;

	for (size_t i = 0; i < row->n_stamps; i++) {
		const struct spread_stamp *stamp = &row->stamps[i];

		n_writes += stamp->writer != 0;
		n_had += stamp->writer && knows(all, n, stamp->writer, stamp->place);
	}
	return n_writes ? n_had == n_writes : knows(all, n, row->writer, row->place);
}

static int row_take(struct intake *intake, const struct spread_taking *in,
		    const struct spread_page *ours, const struct spread_row *theirs)
{
	const struct ledger *ledger = &intake->ledger;
	struct spread_record was;
	struct spread_row row;
	bool is_beating;
	int r;

	if (knows(ours->known, ours->n_known, theirs->writer, theirs->place))
		return 0;
	r = ledger_get(ledger, ledger_key(theirs), &was);
	if (r < 0)
		return r;
	/* We have had these writes, and have them no more: the row was deleted long ago. */
	if ((!was.place || theirs->born + STAMPS_MARK_US < was.row->born) &&
	    page_knows(ours, theirs))
		return 0;
	hybrid_hear(&intake->stamper->clock, ledger->now_us, theirs);
	row = in->is_copy && page_knows(in->page, was.row) ? *theirs : *was.row;
	if (ledger_is_custom(ledger))
		r = versions_merge(&row, theirs, ledger->arena);
	else
		r = stamps_merge(&row, theirs, ledger->arena);
	if (r < 0)
		return no_memory(ledger->err, "a page of rows");
	/*
	 * A delete may have beaten writes that it had not seen. A node that has them may have
	 * forgotten the delete, and would skip its tag. So then it gets a new one.
	 */
	is_beating = (theirs->born && !stamps_share_marks(&row, theirs)) ||
		     (was.row->born && !stamps_share_marks(&row, was.row) &&
		      !page_knows(in->page, was.row));
	if (!is_beating && stamps_equal(&row, was.row))
		return 0;
	row.writer = !is_beating && stamps_equal(&row, theirs) ? theirs->writer : 0;
	row.place = theirs->place;
	return intake_put(intake, &was, &row);
}

/*
 * Remove the rows that the page of a copy lacks, though the other node has had them. If this
 * node has many more rows than the page, that ends early, and the rest is asked for again.
 */
static int rows_sweep(struct intake *intake, const struct spread_taking *in,
		      struct taken *out)
{
	const struct spread_page *page = in->page;
	struct cell_store_bytes end = bytes_of(page->next, page->n_next);
	struct ledger_entry *mine;
	size_t n, j = 0;
	int r = ledger_keys(&intake->ledger, bytes_of(in->from, in->n_from),
			    exchange_page_entries + 1, &mine, &n);

	if (r == 0 && n > exchange_page_entries &&
	    (!end.len || key_order(mine[n - 1].key, end) < 0))
		end = mine[n - 1].key;
	for (size_t i = 0; r == 0 && i < n && (!end.len || key_order(mine[i].key, end) < 0);
	     i++) {
		struct spread_record was;

		while (j < page->n_rows &&
		       key_order(ledger_key(&page->rows[j]), mine[i].key) < 0)
			j++;
		if (j < page->n_rows &&
		    key_order(ledger_key(&page->rows[j]), mine[i].key) == 0)
			continue;
		r = ledger_get(&intake->ledger, mine[i].key, &was);
		if (r < 0 || !page_knows(page, was.row))
			continue;
		out->n_removed += was.row->born != 0;
		r = intake_put(intake, &was, NULL);
	}
	(void)layout_append(&out->from, end.at, end.len);
	return r;
}

int exchange_take(struct stamper *stamper, struct engine *engine,
		  const struct spread_taking *in, struct taken *out, struct cell_arena *arena,
		  struct cell_error *err)
{
	const struct catalog_table *table = catalog_by_id(engine->view.catalog, in->table);
	const struct spread_page *page = in->page;
	struct spread_page ours; /* only what this node knows */
	struct intake intake;
	int r;

	if (table)
		r = intake_begin(&intake, stamper, engine, table, arena, err);
	else
		r = cell_fail(err, CELL_NOT_FOUND, "the table is gone");
	if (r == 0)
		r = page_check(&intake.ledger, in);
	if (r == 0)
		r = ledger_all_known(&intake.ledger, 0, &ours.known, &ours.n_known);
	*out = (struct taken){ .is_behind =
				       r == 0 && !in->is_copy && is_behind(&ours, page) };
	if (r < 0 || out->is_behind)
		return r;
	if (in->is_copy)
		r = rows_sweep(&intake, in, out);
	for (size_t i = 0; r == 0 && i < page->n_rows; i++)
		if (!out->from.len ||
		    key_order(ledger_key(&page->rows[i]), layout_bytes(&out->from)) < 0)
			r = row_take(&intake, in, &ours, &page->rows[i]);
	out->is_whole = in->is_copy ? !out->from.len : page->after >= page->last;
	for (size_t i = 0; r >= 0 && out->is_whole && i < in->n_known; i++) {
		r = ledger_learn(&intake.ledger, &in->known[i]);
		engine->is_dirty |= r > 0;
	}
	out->n_unfit = intake.n_unfit;
	return intake_end(&intake, r);
}

/* ---- expiry ---- */

/* 1 if this node would not take the row again. Else some of it came with a pull that broke
 * off. */
static int may_forget(const struct ledger *ledger, const struct spread_row *row)
{
	int r = ledger_knows(ledger, &(struct spread_known){ row->writer, row->place, 0 });

	for (size_t i = 0; i < row->n_marks; i++)
		for (size_t j = 0; r > 0 && j < row->marks[i].n_early; j++)
			r = ledger_knows(ledger, &row->marks[i].early[j]);
	/* The vector of a custom table's row. */
	for (size_t i = 0; r > 0 && i < row->n_stamps; i++)
		r = ledger_knows(ledger,
				 &(struct spread_known){ .writer = row->stamps[i].writer,
							 .place = row->stamps[i].place });
	return r;
}

/* 1 if it forgot any. */
static int table_expire(struct intake *intake)
{
	const struct ledger *ledger = &intake->ledger;
	struct ledger_entry *deleted;
	bool has_forgotten = false;
	size_t n;
	int r = ledger_list(ledger, LEDGER_DELETED, 0, exchange_page_entries, &deleted, &n);

	for (size_t i = 0; r >= 0 && i < n; i++) {
		struct spread_record was;
		struct spread_known known = deleted[i].tag;

		if (deleted[i].number + STAMPS_MARK_US > ledger->now_us)
			break;
		r = ledger_get(ledger, deleted[i].key, &was);
		if (r < 0 || (r = may_forget(ledger, was.row)) <= 0)
			continue;
		known.forgotten = known.place;
		r = ledger_learn(ledger, &known);
		if (r >= 0)
			r = intake_put(intake, &was, NULL);
		has_forgotten = true;
	}
	r = intake_end(intake, r);
	return r < 0 ? r : has_forgotten;
}

int exchange_expire(struct stamper *stamper, struct engine *engine, struct cell_arena *arena,
		    struct cell_error *err)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(engine->view.catalog, &n);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct intake intake;

		cell_arena_reset(arena);
		r = intake_begin(&intake, stamper, engine, tables[i], arena, err);
		if (r == 0)
			r = table_expire(&intake);
	}
	return r;
}
