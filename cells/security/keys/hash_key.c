/*
 * A subject may have several keys, but a store must have one hash key. The nodes choose it by
 * Disk Paxos (Gafni and Lamport), with their key files as the disks. So it needs no consensus
 * cluster, and is in no Raft log.
 */
#include "state.h"

#include <cell/internal/backoff.h>
#include <sodium.h>

#define RETRY_MIN_MS 20
#define RETRY_MAX_MS 2000

/* Another node has begun a later ballot. */
enum { BALLOT_IS_BEATEN = 1 };

/* Write a ballot or its vote. Then RECORD gets the secret of the latest vote, if there is
 * one. */
static int phase_run(struct cell_call *call, struct keys *keys, struct record *record)
{
	const struct record *ballot, *vote;
	const struct history *history;
	int err = quorum_write(call, keys, record);

	if (err)
		return err;
	history = keys_find(call, keys, record->name);
	if (!history)
		return cell_error(call)->code;
	ballot = history_latest(history, RECORD_BALLOT);
	if (!ballot || ballot->id != record->id || history_hash_key(history))
		return BALLOT_IS_BEATEN;
	vote = history_latest(history, RECORD_VOTE);
	if (vote)
		memcpy(record->secret, vote->secret, sizeof record->secret);
	return 0;
}

static int ballot_run(struct cell_call *call, struct keys *keys, const char *name,
		      uint32_t number)
{
	struct record record = keys_record_new(RECORD_BALLOT, name, number);
	int r = phase_run(call, keys, &record);

	if (r != 0)
		return r;
	record.kind = RECORD_VOTE;
	r = phase_run(call, keys, &record);
	if (r != 0)
		return r;
	record.kind = RECORD_HASH_KEY;
	record.generation = 0;
	record.id = record_digest(record.secret, sizeof record.secret);
	return quorum_write(call, keys, &record);
}

static int choose(struct cell_call *call, struct keys *keys, const char *name)
{
	for (uint64_t pause_ms = 0;;) {
		const struct history *history;
		const struct record *last;
		int r = quorum_read(call, keys, name) ?: health_check_name(call, keys, name);

		if (r < 0)
			return r;
		history = keys_find(call, keys, name);
		if (!history)
			return cell_error(call)->code;
		if (history_hash_key(history))
			return 0;
		/* The key may have been in a damaged slot. A new one would find no row. */
		r = health_check_damage(call, keys);
		if (r < 0)
			return r;
		last = history_latest(history, RECORD_BALLOT);
		r = ballot_run(call, keys, name, last ? last->generation + 1 : 0);
		if (r != BALLOT_IS_BEATEN)
			return r;
		pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
		r = cell_sleep_ms(call, backoff_jitter(pause_ms, randombytes_random()));
		if (r < 0)
			return r;
	}
}

/* No other server gives a lone node its lost key back, and a new one would find no row. */
static int loss_note(struct cell_call *call, struct keys *keys, const char *name)
{
	const struct record expected = keys_record_new(RECORD_EXPECTED, name, 0);
	const struct history *history = keys_find(call, keys, name);
	bool has_hashes = false;
	int err;

	if (!history)
		return cell_error(call)->code;
	if (history->n || keys->n_voters > keys->votes)
		return 0;
	err = hashed_rows_find(call, name, &has_hashes);
	if (err || !has_hashes)
		return err;
	return quorum_write(call, keys, &expected);
}

int hash_key_settle(struct cell_call *call, struct keys *keys, const char *name)
{
	const struct history *history = keys_find(call, keys, name);
	int err;

	if (!history)
		return cell_error(call)->code;
	if (history_hash_key(history))
		return health_check_name(call, keys, name);
	err = task_lock_take(&keys->choosing, call);
	if (err)
		return err;
	err = loss_note(call, keys, name) ?: choose(call, keys, name);
	task_lock_release(&keys->choosing);
	return err;
}
