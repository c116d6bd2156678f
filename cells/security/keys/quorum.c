/*
 * A round asks all voters at once, and ends when a majority has answered. Any two majorities
 * share a node, so a round sees all that an earlier one has written.
 *
 * A node with an empty or damaged file would break that rule. It counts only once it has
 * joined (copies.c). Until a majority has, a round needs all voters.
 */
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <stdlib.h>

#define ROUNDS_MAX 32
/* A peer with so many open calls is far behind the majority. It catches up later. */
#define PEER_CALLS_MAX (4 * ROUNDS_MAX)

/* It outlives its caller while slow peers answer. */
struct round {
	struct cell_arena arena;
	const struct keys_offer *offer; /* NULL: pull */
	bool only_notices;
	unsigned n_users; /* the caller, and each request */
	size_t n_voters, n_answers, n_joined;
	struct cell_event answered;
	struct cell_error error;
};

struct request {
	struct round *round;
	struct peer *peer;
};

static void round_unref(struct round *round)
{
	if (--round->n_users)
		return;
	cell_arena_deinit(&round->arena);
	free(round);
}

static int peer_ask(struct cell_call *call, struct peer *peer, const struct round *round)
{
	struct keys_page page;
	int err;

	if (!round->offer)
		return copies_pull(call, peer, round->only_notices);
	err = introduction_send(call, peer)
		      ?: keys_peer_exchange(peer_call(call, peer), round->offer, &page);
	return peer_take(call, peer, err, &page);
}

static void request_run(struct cell_call *call, void *userdata)
{
	const struct request *request = userdata;
	struct round *round = request->round;
	struct peer *peer = request->peer;
	int err;

	cell_idle_begin(call);
	err = peer_ask(call, peer, round);
	cell_idle_end(call);
	if (err) {
		(void)cell_fail(&round->error, err, "%s: %s", peer->member.name,
				cell_error(call)->text);
	} else {
		round->n_answers++;
		round->n_joined += peer_counts(peer);
	}
	peer->n_calls--;
	cell_event_set(&round->answered);
	round_unref(round);
}

static void request_start(struct round *round, struct peer *peer)
{
	struct request *request = cell_arena_alloc(&round->arena, sizeof *request);

	if (request && peer->n_calls < PEER_CALLS_MAX) {
		*request = (struct request){ .round = round, .peer = peer };
		round->n_users++;
		peer->n_calls++;
		if (cell_spawn_task(peer->keys->root, request_run, request) == 0)
			return;
		round->n_users--;
		peer->n_calls--;
	}
	(void)cell_fail(&round->error, CELL_UNAVAILABLE, "%s is too slow", peer->member.name);
}

static bool round_is_won(const struct round *round)
{
	return round->n_joined > round->n_voters / 2 || round->n_answers == round->n_voters;
}

static int round_fail(struct cell_call *call, const struct round *round)
{
	const char *need = "a majority";
	const char *cause = "name all servers under \"replicas =\" in node.conf";

	if (round->n_answers > round->n_voters / 2)
		need = "all, until they have caught up once: start or remove the others";
	if (round->error.code)
		cause = round->error.text;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "%zu of %zu nodes answer, and keys need %s; %s", round->n_answers,
			   round->n_voters, need, cause);
}

int quorum_read_former(struct cell_call *call, struct keys *keys)
{
	struct peer *peer;

	while ((peer = peers_find_unread(keys))) {
		if (copies_pull(call, peer, false) == 0 || !peer->has_left)
			continue;
		(void)cell_wrap(
			cell_error_slot(call), CELL_UNAVAILABLE,
			"this server must first read the keys of %s: start or remove it",
			peer->member.name);
		keys->quorum_error = *cell_error(call);
		return CELL_UNAVAILABLE;
	}
	return 0;
}

static int round_run(struct cell_call *call, struct keys *keys, struct round *round)
{
	struct peer *peer;
	int err =
		membership_refresh(call, &keys->membership) ?: quorum_read_former(call, keys);

	if (err)
		return err;
	round->n_voters = keys->n_voters;
	round->n_answers = keys->votes;
	round->n_joined = keys->votes && copies_has_joined(keys);
	peers_walk(peer, keys)
		if (peer->votes)
			request_start(round, peer);
	if (round->offer && round->offer->n_records)
		err = keys_sync(call, keys);
	while (!err && !round_is_won(round) && round->n_users > 1)
		err = cell_event_wait(call, &round->answered);
	if (err)
		return err;
	keys->quorum_error.code = 0;
	if (round_is_won(round))
		return 0;
	err = round_fail(call, round);
	keys->quorum_error = *cell_error(call);
	copies_update(keys);
	return err;
}

static int majority_ask(struct cell_call *call, struct keys *keys,
			const struct keys_offer *offer, bool only_notices)
{
	struct round *round;
	int err = 0;

	while (!err && keys->n_rounds >= ROUNDS_MAX)
		err = condition_wait(&keys->round_ended, call);
	if (err)
		return err;
	round = calloc(1, sizeof *round);
	if (!round)
		return no_memory(cell_error_slot(call), "a request");
	cell_arena_init(&round->arena, 0);
	round->n_users = 1;
	round->only_notices = only_notices;
	if (offer)
		round->offer = message_clone(&round->arena, &keys_offer_type, offer);
	keys->n_rounds++;
	if (offer && !round->offer)
		err = no_memory(cell_error_slot(call), "a request");
	else
		err = round_run(call, keys, round);
	keys->n_rounds--;
	condition_wake(&keys->round_ended);
	round_unref(round);
	return err;
}

int quorum_exchange(struct cell_call *call, struct keys *keys, struct cell_bytes records,
		    const char *const *names, size_t n)
{
	const struct keys_offer offer = {
		.records = records.at, .n_records = records.len, .names = names, .n_names = n
	};

	return keys_merge(call, keys, records) ?: majority_ask(call, keys, &offer, false);
}

int quorum_write(struct cell_call *call, struct keys *keys, const struct record *record)
{
	uint8_t bytes[RECORD_MAX_BYTES];
	const struct cell_bytes encoded = { .at = bytes,
					    .len = record_encode(record, bytes) };

	return quorum_exchange(call, keys, encoded, (const char *[]){ record->name }, 1);
}

int quorum_read(struct cell_call *call, struct keys *keys, const char *name)
{
	return quorum_exchange(call, keys, (struct cell_bytes){ 0 }, &name, 1);
}

int quorum_pull(struct cell_call *call, struct keys *keys)
{
	return majority_ask(call, keys, NULL, false);
}

int quorum_renew(struct cell_call *call, struct keys *keys)
{
	const uint64_t asked_ms = clock_ms(LEASE_CLOCK);
	const bool waits = keys->renewing.is_held;
	uint64_t began_ms;
	int err = task_lock_take(&keys->renewing, call);

	if (err)
		return err;
	began_ms = clock_ms(LEASE_CLOCK);
	if (asked_ms < keys->lease_began_ms + LEASE_MS / 2) {
		err = 0;
	} else if (waits && keys->quorum_error.code) {
		/* Callers share a failure, or each would wait for all before it. */
		err = cell_refuse(call, CELL_UNAVAILABLE, "%s", keys->quorum_error.text);
	} else {
		err = majority_ask(call, keys, NULL, true);
		if (!err)
			keys->lease_began_ms = began_ms;
	}
	task_lock_release(&keys->renewing);
	return err;
}
