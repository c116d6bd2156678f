/*
 * A commit does not wait for the disk, because CometBFT's blocks are the durable log. After a
 * crash the store is at some earlier height, and CometBFT replays the rest.
 */
#include "store.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define PAGE_ROWS 1000

/* This bounds the replay after a crash. */
#define UNSETTLED_BYTES (2u << 20)

static struct cell_store_bytes key_bytes(const char *key)
{
	return (struct cell_store_bytes){ .at = key, .len = strlen(key) };
}

static int get(void *txn, const char *key, struct cell_bytes *ret_value,
	       struct cell_error *err)
{
	struct cell_store_bytes value;
	const int r = cell_store_get(txn, key_bytes(key), &value, err);

	if (r == 0)
		*ret_value = (struct cell_bytes){ .at = value.at, .len = value.len };
	return r == CELL_STORE_ABSENT ? MACHINE_ABSENT : r;
}

static int put(void *txn, const char *key, struct cell_bytes value, struct cell_error *err)
{
	return cell_store_put(txn, key_bytes(key),
			      (struct cell_store_bytes){ .at = value.at, .len = value.len },
			      err);
}

static struct machine machine_on(struct head *head, struct cell_store_txn *txn,
				 struct cell_arena *arena, struct cell_error *err)
{
	return (struct machine){
		.head = head,
		.entries = { .get = get, .put = put, .self = txn },
		.arena = arena,
		.err = err,
	};
}

static int store_load(struct ledger *ledger, struct cell_error *err)
{
	const struct cell_store_options options = { .journal_bytes = UNSETTLED_BYTES };
	struct machine machine =
		machine_on(&ledger->next, &ledger->block, &ledger->arena, err);
	const char *folder =
		cell_arena_printf(&ledger->arena, "%s/" LEDGERS_FOLDER "/%s/store",
				  cell_state_folder(), ledger->id.hex);
	int r;

	if (!folder)
		return no_memory(err, "a path");
	r = folder_create(folder, err)
		    ?: cell_store_open_logged(&ledger->store, folder, &options, err);
	if (r < 0)
		return r;
	r = cell_store_write(ledger->store, &ledger->block, err);
	if (r < 0)
		return r;
	return machine_start(&machine, &ledger->charter, &ledger->id)
		       ?: ledger_commit(ledger, err);
}

static int charter_adopt(struct ledger *ledger, const struct bft_charter *charter,
			 const uint8_t key[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	const int r = charter_check(charter, err) ?: charter_hash(charter, &ledger->id, err);
	int self;

	if (r < 0)
		return r;
	self = charter_find(charter, key);
	if (self < 0)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"the charter of %s has no card with the key in %s/member.key",
			charter->name, cell_state_folder());
	ledger->self = (size_t)self;
	ledger->verifier.charter = &ledger->charter;
	ledger->verifier.id = &ledger->id;
	return message_copy(&ledger->arena, &bft_charter_type, charter, &ledger->charter,
			    err);
}

int ledger_open(struct ledger **ret_ledger, const struct bft_charter *charter,
		const uint8_t key[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	struct ledger *ledger = calloc(1, sizeof *ledger);
	int r;

	if (!ledger)
		return no_memory(err, "a ledger");
	r = charter_adopt(ledger, charter, key, err) ?: store_load(ledger, err);
	if (r < 0) {
		ledger_close(ledger);
		return r;
	}
	ledger->first_height = ledger->head.height;
	for (size_t i = 0; i < MEMBERS_MAX; i++)
		ledger->voted[i] = ledger->head.height;
	*ret_ledger = ledger;
	return 0;
}

void ledger_close(struct ledger *ledger)
{
	if (!ledger)
		return;
	cell_store_abort(&ledger->block);
	cell_store_close(ledger->store);
	verifier_deinit(&ledger->verifier);
	cell_arena_deinit(&ledger->arena);
	free(ledger);
}

int ledger_begin(struct ledger *ledger, struct cell_call *call, struct machine *ret_machine)
{
	cell_store_abort(&ledger->block);
	ledger->next = ledger->head;
	ledger->next.height++;
	*ret_machine = machine_on(&ledger->next, &ledger->block, cell_arena(call),
				  cell_error_slot(call));
	return cell_store_write(ledger->store, &ledger->block, cell_error_slot(call));
}

int ledger_commit(struct ledger *ledger, struct cell_error *err)
{
	int r;

	if (!ledger->block.handle)
		return cell_fail(err, -EPROTO, "there is no block to commit");
	r = cell_store_commit(&ledger->block, err);
	if (r < 0)
		return r;
	ledger->head = ledger->next;
	ledger->progress_ms = clock_ms(CLOCK_MONOTONIC);
	return 0;
}

int ledger_read(struct ledger *ledger, struct cell_call *call, struct cell_store_txn *txn,
		struct machine *ret_machine)
{
	*ret_machine =
		machine_on(&ledger->head, txn, cell_arena(call), cell_error_slot(call));
	return cell_store_read(ledger->store, txn, cell_error_slot(call));
}

static int row_append(struct cell_call *call, struct bft_listing *listing, const char *key,
		      struct cell_store_bytes value)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct cell_bytes bytes = { .at = value.at, .len = value.len };
	struct bft_row_summary summary;
	struct bft_row row;
	const int r =
		message_decode(&scratch, &bft_row_type, bytes, &row, cell_error_slot(call));

	if (r < 0)
		return r;
	summary = (struct bft_row_summary){
		.key = key,
		.bytes = row.n_value,
		.version = row.version,
		.writer = cell_arena_strdup(cell_arena(call), row.writer),
		.height = row.height,
	};
	if (!summary.writer)
		return no_memory(cell_error_slot(call), "a row");
	return cell_append(call, listing->n_rows, listing->rows, summary);
}

int ledger_list(struct cell_store_txn *txn, struct cell_call *call,
		const struct bft_list_request *request, struct bft_listing *listing)
{
	cell_cleanup(cell_store_cursor_close) struct cell_store_cursor cursor = { 0 };
	struct cell_error *err = cell_error_slot(call);
	struct cell_store_bytes key = { 0 }, value = { 0 };
	char first[ENTRY_KEY_SIZE];
	int r;

	(void)snprintf(first, sizeof first, PREFIX_ROW "%s",
		       strcmp(request->start, request->prefix) > 0 ? request->start
								   : request->prefix);
	r = cell_store_cursor_open(txn, &cursor, err)
		    ?: cell_store_seek(&cursor, key_bytes(first), false, &key, &value, err);
	while (r == 0) {
		const char *text = cell_arena_strndup(cell_arena(call), key.at, key.len);

		if (!text)
			return no_memory(err, "a key");
		text = text_after(text, PREFIX_ROW);
		if (!text || !starts_with(text, request->prefix))
			break;
		if (listing->n_rows == PAGE_ROWS) {
			listing->next = text;
			break;
		}
		r = row_append(call, listing, text, value)
			    ?: cell_store_next(&cursor, false, &key, &value, err);
	}
	return r == CELL_STORE_ABSENT ? 0 : r;
}

static int entry_append(struct cell_call *call, struct bft_charter *charter,
			struct cell_store_bytes key, struct cell_store_bytes value)
{
	uint8_t *copy = cell_arena_alloc(cell_arena(call), value.len);
	const struct bft_entry entry = {
		.key = cell_arena_strndup(cell_arena(call), key.at, key.len),
		.value = copy,
		.n_value = value.len,
	};

	if (!copy || !entry.key)
		return no_memory(cell_error_slot(call), "an entry");
	memcpy(copy, value.at, value.len);
	return cell_append(call, charter->n_entries, charter->entries, entry);
}

int ledger_export(struct ledger *ledger, struct cell_call *call, struct bft_charter *charter)
{
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	cell_cleanup(cell_store_cursor_close) struct cell_store_cursor cursor = { 0 };
	struct cell_error *err = cell_error_slot(call);
	struct cell_store_bytes key, value;
	size_t bytes = 0;
	int r = cell_store_read(ledger->store, &txn, err)
			?: cell_store_cursor_open(&txn, &cursor, err);

	while (r == 0 && (r = cell_store_next(&cursor, false, &key, &value, err)) == 0) {
		const char prefix = *(const char *)key.at;

		if (prefix != *PREFIX_ROW && prefix != *PREFIX_PAYMENT)
			continue;
		bytes += key.len + value.len;
		if (bytes > CHARTER_BYTES_MAX)
			return cell_refuse(
				call, CELL_OUT_OF_RANGE,
				"the rows and payments exceed the %u bytes of a charter",
				CHARTER_BYTES_MAX);
		r = entry_append(call, charter, key, value);
	}
	return r == CELL_STORE_ABSENT ? 0 : r;
}
