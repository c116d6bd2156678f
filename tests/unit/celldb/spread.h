/* Gossip databases without threads and without a network: a test carries their pages. */
#pragma once

#include "base.h"
#include "celldb/gossip/exchange.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/table/mode.h>
#include <unistd.h>

#define NODES_MAX 5

struct node {
	struct base base;
	struct stamper stamper;
	struct session sessions[NODES_MAX], *copier; /* of the table `name` */
	struct cell_arena copies[NODES_MAX];
	const char *name;
};

/* Holds all stores, so that a failed test leaves none. */
static struct stored nodes_root;

static void nodes_before_all(void)
{
	/* Thousands of commits should not wait for a disk. */
	if (access("/dev/shm", W_OK) == 0)
		stored_init_in(&nodes_root, "/dev/shm");
	else
		stored_init(&nodes_root);
}

static void nodes_after_all(void)
{
	stored_deinit(&nodes_root);
}

static struct table_column column_of(uint32_t number, const char *name,
				     enum table_column_type type, enum table_merge merge)
{
	return (struct table_column){ .number = number,
				      .name = name,
				      .type = type,
				      .native = table_merge_spell(merge) };
}

/* The first N of COLUMNS; the first one is the key. */
static struct table_table table_of(const struct table_column *columns, size_t n)
{
	static const uint32_t first = 1;
	static const struct table_index key = { .n_columns = 1, .columns = &first };

	return (struct table_table){ .store = "shop",
				     .name = "item",
				     .schema = "replicate=gossip",
				     .key = &key,
				     .n_columns = n,
				     .columns = columns };
}

/* celldb starts: a new writer, with no memory but the store. */
static void node_start(struct node *node, uint64_t identity)
{
	struct base *base = &node->base;

	engine_close(base->engine);
	BASE_OK(base, engine_open(&base->engine, base->stored.store, base->seal, &base->pulse,
				  &(struct engine_options){ .fill_random = base_random },
				  &base->err));
	memset(&node->stamper, 0, sizeof node->stamper);
	stamper_init(&node->stamper, base->engine, identity);
	node->copier = NULL;
	for (size_t i = 0; i < NODES_MAX; i++) {
		cell_arena_reset(&node->copies[i]);
		node->sessions[i] = (struct session){ .arena = &node->copies[i],
						      .copier = &node->copier };
	}
}

static struct node *node_new(uint64_t identity)
{
	struct node *node = calloc(1, sizeof *node);

	node->name = "item";
	node->base.now_us = 1700000000000000;
	cell_arena_init(&node->base.arena, 0);
	for (size_t i = 0; i < NODES_MAX; i++)
		cell_arena_init(&node->copies[i], 0);
	stored_init_in(&node->base.stored, nodes_root.root);
	base_open(&node->base);
	node_start(node, identity);
	return node;
}

static void node_free(struct node *node)
{
	for (size_t i = 0; i < NODES_MAX; i++)
		cell_arena_deinit(&node->copies[i]);
	base_deinit(&node->base);
	free(node);
}

/* NODE starts again, with the store in tests/formats/FOLDER. */
static inline void node_open_format(struct node *node, const char *folder)
{
	static const char *const files[] = { "data.mdb", "state" };

	base_close(&node->base);
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		(void)unlink(stored_path(&node->base.stored, files[i]));
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		BASE_OK(&node->base, path_copy(cell_arena_printf(&node->base.arena,
								 "%s/tests/formats/%s/%s",
								 getenv("CELL_TOP") ?: ".",
								 folder, files[i]),
					       stored_path(&node->base.stored, files[i]),
					       &node->base.err));
	memset(&node->base.pulse, 0, sizeof node->base.pulse);
	base_open(&node->base);
	node_start(node, 5000);
}

/* Begin a transaction. The ledger's table is NULL if the node does not have it. */
static struct ledger node_begin(struct node *node)
{
	struct base *base = &node->base;
	const struct catalog_table *table;

	base_begin(base);
	table = catalog_by_name(base->engine->view.catalog, false, "shop", node->name);
	return table ? stamper_ledger(&node->stamper, &base->engine->view, table,
				      (uint64_t)base->now_us, &base->arena, &base->err)
		     : (struct ledger){ .table = NULL };
}

/* One write. KEY was read at VERSION, unless that is 0. *ret_version may be NULL. */
static int node_write(struct node *node, const struct table_table *declaration,
		      enum table_write_kind kind, struct cell_bytes row, uint64_t version,
		      uint64_t *ret_version)
{
	static uint64_t n_commits;
	const struct table_table_ref ref = base_ref(declaration);
	const struct table_row_read read = { .key = row.at,
					     .n_key = row.len,
					     .version = version };
	const struct table_write write = { .kind = kind, .row = row.at, .n_row = row.len };
	const uint64_t id[2] = { ++n_commits, 0 };
	const struct table_commit_request request = { .id = (const uint8_t *)id,
						      .n_id = sizeof id,
						      .tables = &ref,
						      .n_tables = 1,
						      .reads = &read,
						      .n_reads = version != 0,
						      .writes = &write,
						      .n_writes = 1 };
	struct table_committed out = { 0 };
	int r;

	base_begin(&node->base);
	r = engine_commit(node->base.engine, &base_owner, &request, &out, &node->base.arena,
			  &node->base.err);
	base_end(&node->base);
	if (ret_version)
		*ret_version = out.version;
	return r;
}

/* The row ID, in the node's arena; NULL if there is none. */
static struct value *node_read(struct node *node, int64_t id, uint64_t *ret_version)
{
	struct base *base = &node->base;
	struct ledger ledger = node_begin(node);
	struct value *values = rows_values(ledger.table, &base->arena);
	struct rows_row row = { 0 };
	struct cell_store_bytes key;
	int r;

	values[0] = (struct value){ .kind = VALUE_INT, .integer = id };
	BASE_OK(base, rows_key(ledger.table, values, &base->arena, &key, &base->err));
	r = rows_get(ledger.view, ledger.table, key, &row, &base->err);
	row.bytes.at = arena_copy(&base->arena, row.bytes.at, row.bytes.len);
	if (r == 0)
		BASE_OK(base, rows_decode(ledger.view, ledger.table, key, row.bytes, values,
					  &base->arena, &base->err));
	engine_abort(base->engine);
	*ret_version = row.version;
	return r == 0 ? values : NULL;
}

/* What NODE asks of the node number FROM, encoded; `at` is NULL without the table. */
static struct cell_bytes node_ask(struct node *node, unsigned from)
{
	struct ledger ledger = node_begin(node);
	struct cell_bytes bytes = { 0 };
	struct spread_wish request;

	if (ledger.table) {
		BASE_OK(&node->base, session_ask(&node->sessions[from], &ledger, &request));
		bytes = message_encode(&node->base.arena, &spread_wish_type, &request);
	}
	engine_abort(node->base.engine);
	return bytes;
}

/* The page for a request, encoded. It is empty unless the news, which is returned, is NEWS_NOW.
 */
static int node_answer(struct node *node, struct cell_bytes bytes, struct cell_bytes *ret)
{
	struct base *base = &node->base;
	struct ledger ledger = node_begin(node);
	struct spread_page page = { 0 };
	struct spread_wish request;
	int news;

	BASE_OK(base,
		message_decode(&base->arena, &spread_wish_type, bytes, &request, &base->err));
	news = request.is_prompt ? NEWS_NOW : NEWS_NONE;
	if (exchange_table(&base->engine->view, &request)) {
		news = exchange_news(&ledger, &request);
		ck_assert_msg(news >= 0, "%s", base->err.text);
		if (news == NEWS_NOW)
			BASE_OK(base, exchange_answer(&ledger, &request, &page));
	}
	*ret = message_encode(&base->arena, &spread_page_type, &page);
	engine_abort(base->engine);
	return news;
}

/* Take a page of the node number FROM, as celldb does. */
static int node_take(struct node *node, unsigned from, const struct spread_page *page,
		     struct taken *taken)
{
	struct session *session = &node->sessions[from];
	struct base *base = &node->base;
	struct spread_taking taking;
	bool has_rows;
	int r = 0;

	*taken = (struct taken){ 0 };
	if (session_must_wait(session))
		return 0;
	has_rows = session_receive(session, node_begin(node).table->id, page, &taking);
	if (has_rows)
		r = exchange_take(&node->stamper, base->engine, &taking, taken, &base->arena,
				  &base->err);
	if (r == 0) {
		base_end(base);
		return session_advance(session, page, has_rows ? taken : NULL, &base->err);
	}
	engine_abort(base->engine);
	session_break(session);
	return r;
}

static void node_expire(struct node *node)
{
	struct cell_arena scratch;
	int r;

	cell_arena_init(&scratch, 0);
	do {
		base_begin(&node->base);
		r = exchange_expire(&node->stamper, node->base.engine, &scratch,
				    &node->base.err);
		ck_assert_msg(r >= 0, "%s", node->base.err.text);
		base_end(&node->base);
	} while (r);
	cell_arena_deinit(&scratch);
}
