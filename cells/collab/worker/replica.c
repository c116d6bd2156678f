#include "replica.h"

#include "../typed/value.h"
#include "../yjs/exact.h"
#include "../yjs/roots.h"
#include "../yjs/stand_in.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

static const struct cell_bytes empty_vector;

void *replica_need(const void *memory)
{
	if (!memory)
		abort();
	return (void *)memory;
}

static struct cell_bytes bytes_copy(struct replica *replica, const void *bytes, size_t len)
{
	return (struct cell_bytes){
		.at = replica_need(arena_copy(&replica->arena, bytes, len)), .len = len
	};
}

static void on_update(void *userdata, uint32_t len, const char *bytes)
{
	struct replica *replica = userdata;
	struct cell_bytes *change = replica_need(
		array_push(&replica->arena, replica->changes, replica->n_changes));

	*change = bytes_copy(replica, bytes, len);
	replica->is_touched = true;
}

/* A new document with SNAPSHOT, which may be empty. NULL if yrs refuses that. */
static YDoc *doc_new(struct cell_bytes snapshot)
{
	const YOptions defaults = yoptions();
	YDoc *doc = ydoc_new_with_options(
		(YOptions){ .id = defaults.id, .flags = Y_OFFSET_UTF16 });
	YTransaction *txn = ydoc_write_transaction(doc, 0, NULL);
	const bool is_refused =
		snapshot.len &&
		ytransaction_apply(txn, (const char *)snapshot.at, (uint32_t)snapshot.len);

	ystring_destroy((char *)defaults.guid);
	ytransaction_commit(txn);
	if (!is_refused)
		return doc;
	ydoc_destroy(doc);
	return NULL;
}

static void doc_replace(struct replica *replica, struct cell_bytes snapshot)
{
	YTransaction *txn;

	ydoc_destroy(replica->doc);
	replica->doc = replica_need(doc_new(snapshot));
	txn = ydoc_write_transaction(replica->doc, 0, NULL);
	ytransaction_observe_updates_v1(txn, 1, "u", replica, on_update);
	ytransaction_commit(txn);
}

static void txn_end(struct replica *replica)
{
	if (replica->txn)
		ytransaction_commit(replica->txn);
	replica->txn = NULL;
}

void replica_init(struct replica *replica)
{
	*replica = (struct replica){ 0 };
	doc_replace(replica, (struct cell_bytes){ 0 });
}

void replica_deinit(struct replica *replica)
{
	txn_end(replica);
	ydoc_destroy(replica->doc);
	clocks_deinit(&replica->clocks);
	originals_deinit(&replica->originals);
	cell_arena_deinit(&replica->arena);
}

void replica_reset(struct replica *replica)
{
	cell_arena_reset(&replica->arena);
	replica->n_changes = 0;
	replica->is_touched = false;
}

/* ---- reading ---- */

static struct cell_bytes binary_take(struct replica *replica, char *binary, uint32_t len)
{
	const struct cell_bytes copy = bytes_copy(replica, replica_need(binary), len);

	ybinary_destroy(binary, len);
	return copy;
}

struct cell_bytes replica_vector(struct replica *replica)
{
	YTransaction *txn = ydoc_read_transaction(replica->doc);
	uint32_t len = 0;
	char *binary = ytransaction_state_vector_v1(txn, &len);

	ytransaction_commit(txn);
	return binary_take(replica, binary, len);
}

/* It has the values of yrs, so no client may get it. */
static struct cell_bytes yrs_difference(struct replica *replica, struct cell_bytes vector)
{
	YTransaction *txn = ydoc_read_transaction(replica->doc);
	uint32_t len = 0;
	char *binary =
		ytransaction_state_diff_v1(txn, vector.len ? (const char *)vector.at : NULL,
					   (uint32_t)vector.len, &len);

	ytransaction_commit(txn);
	return binary_take(replica, binary, len);
}

static int inconsistent(struct cell_error *err)
{
	return cell_fail(err, CELL_INVALID_ARGUMENT, "the change would damage the document");
}

static struct cell_bytes encoded(struct replica *replica, const struct update *update)
{
	const struct cell_bytes bytes = update_encode(update, &replica->arena);

	(void)replica_need(bytes.at);
	return bytes;
}

/* Decode BYTES that yrs wrote, with the clients' own values. */
static int restore(struct replica *replica, struct cell_bytes bytes,
		   struct update *ret_update, struct cell_error *err)
{
	if (update_decode(bytes, &replica->arena, ret_update, err) < 0 ||
	    !originals_restore(&replica->originals, ret_update))
		return inconsistent(err);
	return 0;
}

int replica_difference(struct replica *replica, struct cell_bytes vector,
		       struct cell_bytes *ret_update, struct cell_error *err)
{
	struct update update;
	const int r = restore(replica, yrs_difference(replica, vector), &update, err);

	if (r < 0)
		return r;
	*ret_update = encoded(replica, &update);
	return 0;
}

int replica_snapshot(struct replica *replica, struct cell_bytes *ret_update,
		     struct cell_error *err)
{
	struct originals kept = { 0 };
	struct cell_bytes bytes;
	struct update update;
	YDoc *copy;

	if (restore(replica, yrs_difference(replica, empty_vector), &update, err) < 0 ||
	    clocks_trim(&(struct clocks){ 0 }, &update) ||
	    update.n_runs != replica->clocks.clients.n ||
	    !clocks_match(&replica->clocks, &update))
		return inconsistent(err);
	bytes = encoded(replica, &update);
	if (!originals_add(&kept, &update) || !stand_in_update(&update, &replica->arena)) {
		originals_deinit(&kept);
		return no_memory(err, "a snapshot");
	}
	copy = doc_new(encoded(replica, &update));
	originals_deinit(&replica->originals);
	replica->originals = kept;
	if (!copy)
		return inconsistent(err);
	ydoc_destroy(copy);
	*ret_update = bytes;
	return 0;
}

/* A root keeps the type as which it was first read. So one copy is only read as texts. */
struct copies {
	YDoc *texts, *others;
};

static json_t *branch_show(YDoc *doc, Branch *root)
{
	YTransaction *txn = ydoc_read_transaction(doc);
	char *text = ybranch_json(root, txn);
	json_t *json = value_parse(text);

	ystring_destroy(text);
	ytransaction_commit(txn);
	return json ?: json_null();
}

/* Updates do not say which type a root has. Without keys or characters, it is an array. */
static json_t *root_show(struct copies copies, const char *name, bool is_map)
{
	json_t *text = branch_show(copies.texts, ytext(copies.texts, name));

	if (json_string_length(text))
		return text;
	json_decref(text);
	return branch_show(copies.others,
			   is_map ? ymap(copies.others, name) : yarray(copies.others, name));
}

static void roots_show(struct copies copies, const struct update_run *run,
		       struct cell_arena *arena, json_t *roots)
{
	for (size_t i = 0; i < run->n_blocks; i++) {
		const struct update_block *block = &run->blocks[i];
		const char *name;

		if (!block->root.at)
			continue;
		name = replica_need(cell_arena_strndup(arena, (const char *)block->root.at,
						       block->root.len));
		if (!json_object_get(roots, name))
			(void)json_object_set_new(roots, name,
						  root_show(copies, name, block->has_key));
	}
}

/* yrs gives each new document a random UUID. */
static void prefix_draw(char prefix[static EXACT_PREFIX_SIZE])
{
	const YOptions defaults = yoptions();

	(void)snprintf(prefix, EXACT_PREFIX_SIZE, "%s", defaults.guid);
	ystring_destroy((char *)defaults.guid);
}

int replica_show(struct replica *replica, struct cell_bytes *ret_json, struct cell_error *err)
{
	json_auto_t *roots = json_object(), *values = json_array(), *filled = NULL;
	struct exact exact = { .values = values };
	struct cell_bytes bytes;
	struct update update;
	int r = restore(replica, yrs_difference(replica, empty_vector), &update, err);
	struct copies copies;
	char *text;

	if (r < 0)
		return r;
	r = roots_rename(&update, &replica->arena, err);
	if (r < 0)
		return r;
	prefix_draw(exact.prefix);
	if (!exact_take(&exact, &update, &replica->arena) ||
	    !stand_in_update(&update, &replica->arena))
		return no_memory(err, "the values of a document");
	bytes = encoded(replica, &update);
	copies.texts = replica_need(doc_new(bytes));
	copies.others = replica_need(doc_new(bytes));
	for (size_t i = 0; i < update.n_runs; i++)
		roots_show(copies, &update.runs[i], &replica->arena, roots);
	filled = exact_fill(&exact, roots, &replica->arena);
	text = replica_need(json_dumps(filled, JSON_COMPACT));
	*ret_json = bytes_copy(replica, text, strlen(text));
	free(text);
	ydoc_destroy(copies.texts);
	ydoc_destroy(copies.others);
	return 0;
}

static bool copy_has_characters(struct replica *replica, const char *name)
{
	YDoc *copy = replica_need(doc_new(yrs_difference(replica, empty_vector)));
	json_auto_t *text = branch_show(copy, ytext(copy, name));

	ydoc_destroy(copy);
	return json_string_length(text) > 0;
}

bool replica_has_characters(struct replica *replica, const char *name)
{
	const Branch *root = yarray(replica->doc, name);
	YTransaction *txn;
	char *text;
	bool has;

	/* ytext_string() is faster, but aborts at a NUL. */
	if (replica->has_nul)
		return copy_has_characters(replica, name);
	txn = ydoc_read_transaction(replica->doc);
	text = ytext_string(root, txn);
	has = *text;
	ystring_destroy(text);
	ytransaction_commit(txn);
	return has;
}

/* ---- changing ---- */

static bool run_has_nul(const struct update_run *run)
{
	for (size_t i = 0; i < run->n_blocks; i++) {
		const struct update_block *block = &run->blocks[i];

		if (block->content == CONTENT_TEXT &&
		    memchr(block->body.at, 0, block->body.len))
			return true;
	}
	return false;
}

/* yrs cannot replace a character in place, so the document is loaded anew. */
static int doc_repair(struct replica *replica, struct cell_error *err)
{
	struct cell_arena_mark mark;
	struct update all;
	int r;

	txn_end(replica);
	mark = cell_arena_mark(&replica->arena);
	r = update_decode(yrs_difference(replica, empty_vector), &replica->arena, &all, err);
	if (r < 0)
		return r;
	if (!clocks_repair(&replica->clocks, &all, &replica->arena))
		return no_memory(err, "a document");
	doc_replace(replica, encoded(replica, &all));
	cell_arena_rewind(&replica->arena, mark);
	return 0;
}

static bool update_note(struct replica *replica, const struct update *update)
{
	return clocks_add(&replica->clocks, update) &&
	       originals_add(&replica->originals, update);
}

int replica_apply(struct replica *replica, struct cell_bytes bytes, bool may_trim,
		  struct cell_error *err)
{
	bool is_trimmed, has_split;
	struct update update;
	uint8_t code;

	if (update_decode(bytes, &replica->arena, &update, err) < 0)
		return REPLICA_MALFORMED;
	is_trimmed = clocks_trim(&replica->clocks, &update);
	if (is_trimmed && !may_trim)
		return REPLICA_INCOMPLETE;
	replica->is_touched = true;
	if (!update_note(replica, &update) || !stand_in_update(&update, &replica->arena))
		return no_memory(err, "an update");
	for (size_t i = 0; i < update.n_runs; i++)
		replica->has_nul |= run_has_nul(&update.runs[i]);
	has_split = clocks_split(&replica->clocks, &update);
	if (has_split && doc_repair(replica, err) < 0)
		return inconsistent(err);
	if ((has_split || is_trimmed) &&
	    !clocks_repair(&replica->clocks, &update, &replica->arena))
		return no_memory(err, "an update");
	bytes = encoded(replica, &update);
	if (!replica->txn)
		replica->txn = ydoc_write_transaction(replica->doc, 0, NULL);
	code = ytransaction_apply(replica->txn, (const char *)bytes.at, (uint32_t)bytes.len);
	if (code)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "yrs refuses the update, with the code %u", code);
	return is_trimmed ? REPLICA_INCOMPLETE : 0;
}

static bool txn_has_pending(const YTransaction *txn)
{
	YPendingUpdate *blocks = ytransaction_pending_update(txn);
	YIdSet *deletions = ytransaction_pending_ds(txn);
	const bool has_pending = blocks || deletions;

	ypending_update_destroy(blocks);
	ydelete_set_destroy(deletions);
	return has_pending;
}

int replica_commit(struct replica *replica, struct cell_error *err)
{
	const size_t n_before = replica->n_changes;
	struct update update;

	if (replica->txn && txn_has_pending(replica->txn))
		return inconsistent(err);
	txn_end(replica);
	if (replica->n_changes == n_before)
		return 0;
	if (update_decode(replica->changes[n_before], &replica->arena, &update, err) < 0 ||
	    !clocks_match(&replica->clocks, &update))
		return inconsistent(err);
	return 0;
}

int replica_adopt(struct replica *replica, struct cell_error *err)
{
	for (size_t i = 0; i < replica->n_changes; i++) {
		struct update update;

		if (update_decode(replica->changes[i], &replica->arena, &update, err) < 0 ||
		    clocks_trim(&replica->clocks, &update))
			return inconsistent(err);
		if (!update_note(replica, &update))
			return no_memory(err, "an update");
		if (clocks_split(&replica->clocks, &update))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the edit splits a character");
	}
	return 0;
}

int replica_changes_restore(struct replica *replica, struct cell_error *err)
{
	for (size_t i = 0; i < replica->n_changes; i++) {
		struct update update;
		const int r = restore(replica, replica->changes[i], &update, err);

		if (r < 0)
			return r;
		replica->changes[i] = encoded(replica, &update);
	}
	return 0;
}
