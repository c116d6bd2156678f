/*
 * A restore may lose a signed transaction that the server does not show. It can still be
 * mined, so its reference must not get another nonce. Empty transactions therefore take all
 * nonces that it may have, and nothing else is signed until those are confirmed.
 *
 * Two files of the node show a restore. `signed/KEY` has the first nonce that the node has
 * never sent, and is in no backup. `known/KEY` is empty, and is in each backup. A
 * restore also leaves its notice, for the nodes whose backup has no such file.
 */
#include "hex.h"
#include "round.h"

#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/state.h>
#include <cell/offload.h>
#include <stdlib.h>
#include <sys/param.h>

#define NONCE_UNKNOWN  UINT64_MAX
#define FILE_BYTES_MAX 32

static char *path_of(const struct round *round, const char *folder)
{
	return cell_arena_printf(cell_arena(round->call), "%s/%s/%" PRIu64 "-%s",
				 cell_state_folder() ?: ".", folder, round->account.chain_id,
				 round->account.address);
}

struct put {
	char *path;
	const char *text;
	int result;
};

static int put_run(void *userdata)
{
	struct put *put = userdata;

	put->result = folder_create_above(put->path, 0700);
	if (put->result == 0)
		put->result = path_put(put->path, put->text, strlen(put->text), 0600,
				       PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	return 0;
}

static int file_put(struct round *round, const char *folder, const char *text)
{
	struct put put = { .path = path_of(round, folder), .text = text };
	int err;

	if (!put.path || !text)
		return no_memory(cell_error_slot(round->call), "a file");
	err = cell_offload(round->call, put_run, &put);
	if (err || !put.result)
		return err;
	return path_fail(cell_error_slot(round->call), put.result, "write", put.path);
}

static int mark_put(struct round *round, uint64_t nonce)
{
	const int err =
		file_put(round, "signed",
			 cell_arena_printf(cell_arena(round->call), "%" PRIu64 "\n", nonce));

	if (!err)
		round->marked_nonce = nonce;
	return err;
}

/* Any node may have signed for any account before the restore. */
static int notice_take(const struct round *round)
{
	struct cell_call *call = round->call;
	const char *path = cell_arena_printf(cell_arena(call), "%s/" RESTORED_NOTICE_FILE,
					     cell_state_folder() ?: ".");
	struct chain_accounts known;
	int err;

	if (!path)
		return no_memory(cell_error_slot(call), "a path");
	if (!path_exists(path))
		return 0;
	err = store_get_accounts(round->store, call, &known);
	for (size_t i = 0; !err && i < known.n_accounts; i++)
		err = file_put(&(struct round){ .call = call, .account = known.accounts[i] },
			       "known", "");
	return err ?: path_remove(path, cell_error_slot(call));
}

static int mark_read(struct round *round)
{
	const char *known = path_of(round, "known"), *path = path_of(round, "signed");
	char *text, *end;
	size_t len;

	if (!known || !path)
		return no_memory(cell_error_slot(round->call), "a path");
	round->marked_nonce = NONCE_UNKNOWN;
	if (path_read(path, FILE_BYTES_MAX, cell_arena(round->call), &text, &len, NULL) ==
	    0) {
		const uint64_t nonce = strtoull(text, &end, 10);

		if (end > text && strcmp(end, "\n") == 0)
			round->marked_nonce = nonce;
	}
	if (path_exists(known))
		return 0;
	if (round->marked_nonce == NONCE_UNKNOWN && mark_put(round, 0) < 0)
		return cell_error(round->call)->code;
	return file_put(round, "known", "");
}

int fence_update(struct round *round)
{
	struct chain_account *account = &round->account;
	uint64_t n_mined = 0, end;
	int err = notice_take(round) ?: mark_read(round);

	if (err || round->marked_nonce <= MAX(account->next_nonce, account->fence_nonce))
		return err;
	err = ethereum_count_nonces(&round->server, BLOCK_LATEST, &n_mined);
	if (err)
		return err;
	end = MIN(round->marked_nonce, n_mined + UNMINED_MAX);
	account->fence_nonce = MAX(account->fence_nonce, end);
	account->watched_nonce = 0;
	return store_commit(round->store, round->call, account, NULL, 0)
		       ?: mark_put(round, end);
}

int fence_note(struct round *round)
{
	if (round->marked_nonce >= round->account.next_nonce)
		return 0;
	return mark_put(round, round->account.next_nonce);
}

/* send.c signs it, as it does any cancellation. */
static int filler_store(struct round *round)
{
	struct chain_account *account = &round->account;
	struct chain_record filler;
	uint8_t id[HASH_BYTES];

	randombytes_buf(id, sizeof id);
	filler = record_new(account, hex_encode(id, sizeof id, cell_arena(round->call)),
			    due_clock_now());
	if (!filler.id)
		return no_memory(cell_error_slot(round->call), "an id");
	filler.state = CHAIN_STATE_PENDING;
	filler.wants_cancel = true;
	filler.nonce = account->next_nonce++;
	filler.pending_us = filler.created_us;
	round->has_more = true;
	return round_commit(round, &filler, 1);
}

int fence_fill(struct round *round)
{
	const uint64_t end = MIN(round->account.fence_nonce, round->n_mined + UNMINED_MAX);
	int err = 0;

	while (!err && round->account.next_nonce < end)
		err = filler_store(round);
	return err;
}
