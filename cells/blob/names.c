#include "names.h"

#include "object.h"
#include "peers.h"
#include "rename.h"

#include <cell/internal/memory.h>
#include <stdio.h>
#include <string.h>

/* How long a request waits for a table that has left. It is below PEER_TIMEOUT_MS. */
#define MOVE_MS      4000
#define MOVE_POLL_MS 50

/* ---- one request ---- */

/* The messages that a reply points to. */
struct answer {
	struct blob_bucket bucket;
	struct blob_object object;
	struct blob_object_list list;
};

struct creation {
	const struct rows *rows;
	const struct blob_name_request *in;
};

static int create(struct cell_call *call, void *userdata)
{
	const struct creation *it = userdata;
	struct blob_object old;
	int err = cell_blob_rows_find(call, it->rows, it->in->key, &old);

	if (err == CELL_NOT_FOUND)
		return cell_blob_rows_bind(call, it->rows, it->in->key, it->in->object);
	/* The same content means that this request was repeated. */
	if (!err && strcmp(old.content->id, it->in->object->content->id) != 0)
		return cell_refuse(call, CELL_ALREADY_EXISTS, "the object exists already");
	return err;
}

static int act(struct cell_call *call, const struct rows *rows,
	       const struct blob_name_request *in, struct answer *answer)
{
	const struct blob_query query = { .prefix = in->key,
					  .after = in->after,
					  .limit = in->limit };

	switch (in->action) {
	case BLOB_ACTION_DESCRIBE: return 0;
	case BLOB_ACTION_FIND:
		return cell_blob_rows_find(call, rows, in->key, &answer->object);
	case BLOB_ACTION_LIST: return cell_blob_rows_list(call, rows, &query, &answer->list);
	case BLOB_ACTION_RESERVE:
		return cell_blob_rows_mark(call, rows, ROW_PENDING, in->object->content);
	case BLOB_ACTION_BIND: return cell_blob_rows_bind(call, rows, in->key, in->object);
	case BLOB_ACTION_UNBIND: return cell_blob_rows_bind(call, rows, in->key, NULL);
	case BLOB_ACTION_CREATE:
		return cell_atomically(call, create,
				       &(struct creation){ .rows = rows, .in = in });
	default: return cell_refuse(call, CELL_UNIMPLEMENTED, "no action %d", in->action);
	}
}

static int request_check(struct cell_call *call, const struct blob_name_request *in)
{
	const bool needs_content = in->action == BLOB_ACTION_RESERVE ||
				   in->action == BLOB_ACTION_BIND ||
				   in->action == BLOB_ACTION_CREATE;

	if (!in->key || (needs_content && (!in->object || !in->object->content)))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a key or content is missing");
	if (in->action == BLOB_ACTION_DESCRIBE || in->action == BLOB_ACTION_LIST)
		return cell_blob_bucket_check(in->key->bucket, cell_error_slot(call));
	return cell_blob_key_check(in->key, cell_error_slot(call));
}

/* ---- finding the table ---- */

static int bucket_search(struct blob *blob, struct cell_call *call,
			 const struct blob_key *key, struct rows *ret_rows,
			 struct blob_bucket *ret_bucket)
{
	for (size_t i = 0; i < blob->n_programs; i++) {
		struct rows rows;
		int err;

		if (!program_may_have(blob, blob->programs[i].name, key))
			continue;
		err = program_rows(call, blob->programs[i], &rows);
		if (!err)
			err = bucket_read(call, &rows, key->bucket, ret_bucket);
		if (err == CELL_NOT_FOUND)
			continue;
		if (err)
			return err;
		program_note_table(blob, blob->programs[i].name, true);
		rows.bucket = ret_bucket->name;
		*ret_rows = rows;
		return 0;
	}
	return cell_refuse(call, CELL_NOT_FOUND, "this node has no such bucket");
}

bool table_is_missing(struct cell_call *call, const struct rows *rows)
{
	const struct cell_error before = *cell_error(call);
	struct cell_cursor cursor =
		cell_table_scan(call, rows->table, &(struct cell_scan){ .limit = 1 });
	int err;

	(void)cell_cursor_next(&cursor);
	err = cell_cursor_end(&cursor);
	*cell_error_slot(call) = before;
	return err == CELL_NOT_FOUND;
}

/* Whether this node has had the table of KEY, and has none under its known names. */
static bool table_has_left(struct blob *blob, struct cell_call *call,
			   const struct blob_key *key)
{
	bool had_table = false;

	for (size_t i = 0; i < blob->n_programs; i++) {
		struct rows rows;

		if (!program_may_have(blob, blob->programs[i].name, key))
			continue;
		had_table |= blob->had_table[i];
		if (program_rows(call, blob->programs[i], &rows) ||
		    !table_is_missing(call, &rows))
			return false;
	}
	return had_table;
}

int bucket_locate(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		  struct rows *ret_rows, struct blob_bucket *ret_bucket)
{
	struct cell_call *briefly;
	int err = bucket_search(blob, call, key, ret_rows, ret_bucket);

	if (err != CELL_NOT_FOUND || !table_has_left(blob, call, key))
		return err;
	/* A table moves before the release with the new name comes. */
	briefly = cell_within_ms(call, MOVE_MS);
	while (err == CELL_NOT_FOUND && cell_sleep_ms(briefly, MOVE_POLL_MS) == 0)
		err = bucket_search(blob, call, key, ret_rows, ret_bucket);
	program_note_table(blob, key->program, false);
	return err;
}

/* ---- asking ---- */

int names_serve(struct blob *blob, struct cell_call *call,
		const struct blob_name_request *request, struct blob_name_reply *reply)
{
	struct answer *answer = cell_arena_calloc(cell_arena(call), 1, sizeof *answer);
	struct rows rows;
	int err = request_check(call, request);

	*reply = (struct blob_name_reply){ 0 };
	if (err)
		return err;
	if (!answer)
		return no_memory(cell_error_slot(call), "a bucket");
	/* The table may move in between. */
	do {
		err = bucket_locate(blob, call, request->key, &rows, &answer->bucket);
		if (err)
			return err == CELL_NOT_FOUND ? 0 : err;
		rows = bucket_rows(rows, &answer->bucket);
		err = act(call, &rows, request, answer);
	} while (err == CELL_NOT_FOUND && table_is_missing(call, &rows));
	*reply = (struct blob_name_reply){ .bucket = &answer->bucket,
					   .object = &answer->object,
					   .list = &answer->list };
	if (answer->bucket.is_undeclared && request->action == BLOB_ACTION_UNBIND)
		upkeep_wake_all(blob);
	return err;
}

int names_ask(struct blob *blob, struct cell_call *call,
	      const struct blob_name_request *request, struct blob_name_reply *reply)
{
	const struct blob_key *key = request->key;
	const char *absent = NULL;
	struct peers peers;
	int err = names_serve(blob, call, request, reply);

	if (err || reply->bucket)
		return err;
	err = peers_list(blob, call, &peers);
	if (err)
		return err;
	peers_sort(&peers, key->program);
	for (size_t i = 0; i < peers.n; i++) {
		err = blob_peer_names(peer_call(call, peers.at[i].node, PEER_TIMEOUT_MS),
				      request, reply);
		if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED)
			absent = peers.at[i].node;
		else if (err || reply->bucket)
			return err;
	}
	if (absent)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "%s may have the bucket %.63s/%s, but does not answer",
				   absent, key->program, key->bucket);
	return cell_refuse(
		call, CELL_NOT_FOUND,
		"there is no bucket %.63s/%s; a program declares its buckets when it starts",
		key->program, key->bucket);
}

int bucket_find(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		struct blob_bucket *ret_bucket)
{
	const struct blob_name_request request = { .action = BLOB_ACTION_DESCRIBE,
						   .key = key };
	struct blob_name_reply reply;
	int err = names_ask(blob, call, &request, &reply);

	if (!err)
		*ret_bucket = *reply.bucket;
	return err;
}

int object_find(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		struct blob_object *ret_object)
{
	const struct blob_name_request request = { .action = BLOB_ACTION_FIND, .key = key };
	struct blob_name_reply reply;
	int err = names_ask(blob, call, &request, &reply);

	if (err)
		return err;
	if (!reply.object || !reply.object->content)
		return cell_refuse(call, CELL_INTERNAL, "a server has sent no object");
	*ret_object = *reply.object;
	return 0;
}

/* ---- all rows ---- */

/* Holds a token of cell_page() for the longest key. */
#define TOKEN_SIZE 2048

/* Read the page behind TOKEN, and move TOKEN on. It becomes "" after the last page. */
static int page_read(struct cell_call *call, enum row_kind kind, char token[TOKEN_SIZE],
		     struct page *page)
{
	const struct blob_row bound = row_at(&page->rows, kind, "", "");
	const struct cell_scan scan = {
		.from = &bound, .n_from = 2, .to = &bound, .n_to = 2
	};
	const char *next = "";
	struct cell_cursor cursor = cell_table_scan(cell_page(call, WALK_ROWS, token, &next),
						    page->rows.table, &scan);
	const struct blob_row *found;
	int err = 0, ended;

	page->at = NULL;
	page->n = 0;
	while (!err && (found = cell_cursor_next(&cursor))) {
		struct blob_row row = *found;

		err = cell_blob_row_keep(call, &row);
		if (!err)
			err = cell_append(call, page->n, page->at, row);
	}
	ended = cell_cursor_end(&cursor);
	(void)snprintf(token, TOKEN_SIZE, "%s", next);
	return err ?: ended;
}

int names_walk(struct cell_call *call, struct blob_program program, enum row_kind kind,
	       page_fn *fn, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct page page = { .program = program };
	char token[TOKEN_SIZE] = "";
	int err = program_rows(call, program, &page.rows);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	do {
		err = page_read(cell_within_ms(call, 3 * PEER_TIMEOUT_MS), kind, token,
				&page);
		if (err == CELL_NOT_FOUND)
			return 0;
		if (!err && page.n)
			err = fn(call, &page, userdata);
		cell_rewind(call, mark);
	} while (!err && *token);
	return err;
}

int names_walk_all(struct blob *blob, struct cell_call *call, enum row_kind kind, page_fn *fn,
		   void *userdata)
{
	struct cell_error first = { 0 };

	for (size_t i = 0; i < blob->n_programs; i++) {
		int err = names_walk(call, blob->programs[i], kind, fn, userdata);

		if (err && !first.code)
			(void)cell_fail(&first, err, "the objects of %s: %s",
					blob->programs[i].name, cell_error(call)->text);
	}
	if (first.code)
		return cell_refuse(call, first.code, "%s", first.text);
	return 0;
}
