#include "decide.h"

#include <cell/internal/backoff.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <string.h>

#include <cell/cell.h>

#include "transaction.h"

static struct decide_effect *effect(struct decide_effects *out, enum decide_effect_kind kind,
				    const uint8_t *id)
{
	struct decide_effect *added = &out->items[out->n++];

	cell_assert(out->n <= DECIDE_EFFECTS_MAX);
	*added = (struct decide_effect){ .kind = kind };
	memcpy(added->id, id, sizeof added->id);
	return added;
}

/* ---- Telling ------------------------------------------------------------------------------
 */

static bool may_tell(const struct decide *decide, const struct participant *participant,
		     uint64_t now_ms)
{
	if (decide->in_flight >= DECIDE_TELLS_MAX)
		return false;
	if (participant->wait_ms)
		return participant->in_flight == 0 && now_ms >= participant->retry_ms;
	return participant->in_flight < DECIDE_TELLS_EACH_MAX;
}

static void tell(struct decide *decide, struct participant *participant, const uint8_t *id,
		 bool is_commit, struct decide_effects *out)
{
	struct decide_effect *message = effect(out, DECIDE_TELL, id);

	memcpy(message->participant, participant->name, sizeof message->participant);
	message->is_commit = is_commit;
	participant->refs++;
	participant->in_flight++;
	decide->in_flight++;
}

/* All that may be told now; whoever was told goes to the end, so that each gets its turn. */
static void tell_more(struct decide *decide, uint64_t now_ms, struct decide_effects *out)
{
	struct list *last = decide->participants.prev, *next = decide->participants.next, *at;

	if (list_is_empty(&decide->participants))
		return;
	do {
		struct participant *participant = list_entry(next, struct participant, link);

		at = next;
		next = at->next;
		if (list_is_empty(&participant->queue) ||
		    !may_tell(decide, participant, now_ms))
			continue;
		while (!list_is_empty(&participant->queue) &&
		       may_tell(decide, participant, now_ms)) {
			struct part *part =
				list_first(&participant->queue, struct part, link);

			cell_assert(part->transaction->stage == DECIDE_COMMITTED);
			list_unlink(&part->link);
			part->is_queued = false;
			tell(decide, participant, part->transaction->id, true, out);
		}
		list_move(&decide->participants, at);
	} while (at != last);
}

static void queue_part(struct part *part, bool is_first)
{
	cell_assert(!part->is_queued && !part->is_acked);
	if (is_first)
		list_append(part->participant->queue.next, &part->link);
	else
		list_append(&part->participant->queue, &part->link);
	part->is_queued = true;
}

/* ---- Ends ---------------------------------------------------------------------------------
 */

/*
 * Who has prepared is told once that it need not wait; who does not hear of it asks. Nobody
 * waits for that, so a participant that is not well is left alone.
 */
static void give_up(struct decide *decide, struct transaction *transaction, uint64_t now_ms,
		    struct decide_effects *out)
{
	cell_assert(transaction->stage != DECIDE_COMMITTED);
	for (size_t i = 0; i < transaction->n_parts; i++)
		if (may_tell(decide, transaction->parts[i].participant, now_ms))
			tell(decide, transaction->parts[i].participant, transaction->id,
			     false, out);
	decide->aborted++;
	transaction_remove(decide, transaction);
}

static void answer(struct transaction *transaction, struct decide_effects *out)
{
	if (!transaction->answer_ms)
		return;
	list_unlink(&transaction->answer_link);
	transaction->answer_ms = 0;
	effect(out, DECIDE_ANSWER, transaction->id);
}

static bool is_known_everywhere(const struct transaction *transaction)
{
	return transaction->n_acked == transaction->n_parts;
}

static bool is_finished(const struct transaction *transaction)
{
	return is_known_everywhere(transaction) && !transaction->holds_key;
}

static void forget(struct decide *decide, struct transaction *transaction,
		   struct decide_effects *out)
{
	cell_assert(transaction->stage == DECIDE_COMMITTED && is_finished(transaction));
	effect(out, DECIDE_FORGET, transaction->id)->lease = transaction->lease;
	transaction_remove(decide, transaction);
}

/* Reads of replicated tables are linearizable, so these must know before the caller does. */
static bool waits_for_replica(const struct transaction *transaction)
{
	for (size_t i = 0; transaction->lease && i < transaction->n_parts; i++)
		if (!transaction->parts[i].is_acked &&
		    decide_database_of(transaction->parts[i].participant->name))
			return true;
	return false;
}

static void answer_later(struct decide *decide, struct transaction *transaction,
			 uint64_t now_ms)
{
	transaction->answer_ms = now_ms + DECIDE_ANSWER_MS;
	list_move(&decide->answering, &transaction->answer_link);
}

static void propose(struct decide *decide, struct transaction *transaction,
		    struct decide_effects *out)
{
	transaction->stage = DECIDE_PROPOSING;
	transaction_move(&decide->logging, transaction);
	effect(out, DECIDE_PROPOSE, transaction->id)->lease = transaction->lease;
}

/* From the log, or just decided. */
static void commit(struct decide *decide, struct transaction *transaction, uint64_t now_ms)
{
	cell_assert(transaction->stage != DECIDE_COMMITTED);
	cell_assert(!transaction->lease || transaction->holds_key);
	transaction->stage = DECIDE_COMMITTED;
	transaction->due_ms = now_ms + DECIDE_KEEP_MS;
	transaction_move(&decide->keeping, transaction);
	for (size_t i = 0; i < transaction->n_parts; i++)
		queue_part(&transaction->parts[i], false);
}

/* ---- Events -------------------------------------------------------------------------------
 */

/* Nobody else could be told. */
static bool is_cell_name(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len < DECIDE_NAME_BYTES && name[0] >= 'a' && name[0] <= 'z' &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == len;
}

const char *decide_database_of(const char *participant)
{
	const char *name = text_after(participant, "celldb/");

	return name && is_cell_name(name) && strlen(participant) < DECIDE_NAME_BYTES ? name
										     : NULL;
}

static int check_participants(const struct decide *decide, const struct decide_event *event,
			      struct cell_error *err)
{
	bool joins = event->kind == DECIDE_JOIN;
	size_t most =
		joins ? DECIDE_PARTS_MAX - DECIDE_PARTICIPANTS_MAX : DECIDE_PARTICIPANTS_MAX;
	size_t n = event->n_participants, n_new = 0;

	if (n == 0 || n > most)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%zu participants; a transaction has 1 to %zu", n, most);
	for (size_t i = 0; i < n; i++) {
		if (!is_cell_name(event->participants[i]) &&
		    !(joins && decide_database_of(event->participants[i])))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "participant '%.80s' is not a valid cell name",
					 event->participants[i]);
		for (size_t j = 0; j < i; j++)
			if (strcmp(event->participants[i], event->participants[j]) == 0)
				return cell_fail(err, CELL_INVALID_ARGUMENT,
						 "participant '%s' is named twice",
						 event->participants[i]);
		n_new += !participant_find(decide, event->participants[i]);
	}
	if (decide->n_participants + n_new > DECIDE_CELLS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%d cells take part in transactions, which is the limit",
				 DECIDE_CELLS_MAX);
	return 0;
}

static int check_room(const struct decide *decide, const struct decide_event *event,
		      struct cell_error *err)
{
	if (decide->n_pending >= DECIDE_PENDING_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%zu transactions are pending, limit %d", decide->n_pending,
				 DECIDE_PENDING_MAX);
	if (owner_pending(decide, event->owner) >= DECIDE_PENDING_EACH_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "'%s' has %d transactions pending, which is the limit",
				 event->owner, DECIDE_PENDING_EACH_MAX);
	if (decide->known.n >= DECIDE_KNOWN_MAX)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"%zu decided transactions are unconfirmed or recent, limit %d",
			decide->known.n, DECIDE_KNOWN_MAX);
	return 0;
}

static int on_begin(struct decide *decide, const struct decide_event *event, uint64_t now_ms,
		    struct cell_error *err)
{
	uint32_t timeout_ms = event->timeout_ms ? event->timeout_ms : DECIDE_TIMEOUT_MS;
	struct transaction *transaction;
	int r = check_participants(decide, event, err);

	if (r == 0)
		r = check_room(decide, event, err);
	if (r == 0 && timeout_ms > DECIDE_TIMEOUT_MAX_MS)
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "a timeout of %u ms, limit %d",
			      timeout_ms, DECIDE_TIMEOUT_MAX_MS);
	if (r == 0 && transaction_find(decide, event->id))
		r = cell_fail(err, CELL_ALREADY_EXISTS,
			      "a transaction with this id exists already");
	if (r < 0)
		return r;
	if (!owner_add(decide, event->owner))
		return cell_fail(err, -ENOMEM, "beginning a transaction");
	transaction = transaction_add(decide, event->id, event->owner, event->participants,
				      event->n_participants);
	if (!transaction) {
		owner_drop(decide, event->owner);
		return cell_fail(err, -ENOMEM, "beginning a transaction");
	}
	transaction->began_ms = now_ms;
	transaction->due_ms = now_ms + timeout_ms;
	transaction->lease = event->lease;
	transaction_move(&decide->pending, transaction);
	decide->n_pending++;
	return 0;
}

static int was_aborted(struct cell_error *err)
{
	return cell_fail(
		err, CELL_ABORTED,
		"the transaction was aborted: it timed out before its commit, or the "
		"coordinator died meanwhile");
}

/* A transaction's parts cannot grow, so a larger one takes its place. */
static int on_join(struct decide *decide, const struct decide_event *event, uint64_t now_ms,
		   struct cell_error *err)
{
	struct transaction *old = transaction_find(decide, event->id), *larger;
	const char *names[2 * DECIDE_PARTS_MAX];
	size_t n = 0;
	int r = check_participants(decide, event, err);

	if (r < 0)
		return r;
	if (!old || old->stage != DECIDE_PENDING || now_ms >= old->due_ms)
		return was_aborted(err);
	for (; n < old->n_parts; n++)
		names[n] = old->parts[n].participant->name;
	for (size_t i = 0; i < event->n_participants; i++)
		if (!strings_have(names, n, event->participants[i]))
			names[n++] = event->participants[i];
	if (n > DECIDE_PARTS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%zu cells and databases in one transaction, limit %d", n,
				 DECIDE_PARTS_MAX);
	larger = transaction_add(decide, old->id, old->owner, names, n);
	if (!larger)
		return cell_fail(err, -ENOMEM, "joining a transaction");
	larger->began_ms = old->began_ms;
	larger->due_ms = old->due_ms;
	larger->lease = old->lease ? old->lease : event->lease;
	transaction_move(&decide->pending, larger);
	(void)owner_add(decide, old->owner); /* it is there already */
	decide->n_pending++;
	transaction_remove(decide, old);
	return 0;
}

static int on_commit(struct decide *decide, const struct decide_event *event, uint64_t now_ms,
		     struct decide_effects *out, struct cell_error *err)
{
	struct transaction *transaction = transaction_find(decide, event->id);

	/* The timer may be late. */
	if (!transaction ||
	    (transaction->stage == DECIDE_PENDING && now_ms >= transaction->due_ms))
		return was_aborted(err);
	if (strcmp(transaction->owner, event->owner) != 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "only '%s', which began this transaction, may commit it",
				 transaction->owner);
	if (transaction->stage == DECIDE_PENDING) {
		transaction->stage = DECIDE_LOGGING;
		transaction_move(&decide->logging, transaction);
		effect(out, DECIDE_LOG, transaction->id);
	} else if (transaction->stage == DECIDE_COMMITTED && !transaction->answer_ms) {
		/* Its answer was lost. */
		effect(out, DECIDE_ANSWER, transaction->id);
	}
	return 0;
}

static int on_abort(struct decide *decide, const struct decide_event *event, uint64_t now_ms,
		    struct decide_effects *out, struct cell_error *err)
{
	struct transaction *transaction = transaction_find(decide, event->id);

	if (!transaction)
		return 0;
	if (!event->is_operator && strcmp(transaction->owner, event->owner) != 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "only '%s', which began this transaction, may abort it",
				 transaction->owner);
	if (transaction->stage != DECIDE_PENDING)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the transaction is %s, which cannot be undone",
				 transaction->stage == DECIDE_COMMITTED ? "committed"
									: "being committed");
	give_up(decide, transaction, now_ms, out);
	return 0;
}

static void decided(struct decide *decide, struct transaction *transaction, uint64_t now_ms,
		    struct decide_effects *out)
{
	decide->committed++;
	commit(decide, transaction, now_ms);
	answer_later(decide, transaction, now_ms);
	tell_more(decide, now_ms, out);
}

static void on_logged(struct decide *decide, const struct decide_event *event,
		      uint64_t now_ms, struct decide_effects *out)
{
	struct transaction *transaction = transaction_find(decide, event->id);

	cell_assert(transaction && transaction->stage == DECIDE_LOGGING);
	if (event->code) {
		effect(out, DECIDE_ANSWER, event->id)->code = event->code;
		give_up(decide, transaction, now_ms, out);
		return;
	}
	decide->n_pending--;
	owner_drop(decide, transaction->owner);
	if (transaction->lease)
		propose(decide, transaction, out);
	else
		decided(decide, transaction, now_ms, out);
}

static void on_proposed(struct decide *decide, const struct decide_event *event,
			uint64_t now_ms, struct decide_effects *out)
{
	struct transaction *transaction = transaction_find(decide, event->id);

	cell_assert(transaction && transaction->stage == DECIDE_PROPOSING);
	if (event->is_commit) {
		transaction->holds_key = true;
		decided(decide, transaction, now_ms, out);
		return;
	}
	effect(out, DECIDE_ANSWER, event->id)->code = CELL_ABORTED;
	effect(out, DECIDE_FORGET, event->id)->lease = transaction->lease;
	give_up(decide, transaction, now_ms, out);
}

static void on_released(struct decide *decide, const struct decide_event *event,
			struct decide_effects *out)
{
	struct transaction *transaction = transaction_find(decide, event->id);

	cell_assert(transaction && transaction->holds_key);
	transaction->holds_key = false;
	if (transaction->list == &decide->overdue)
		forget(decide, transaction, out);
}

/* What was in the log is true, whatever the limits say. */
static int on_recover(struct decide *decide, const struct decide_event *event,
		      uint64_t now_ms, struct decide_effects *out, struct cell_error *err)
{
	struct transaction *transaction = transaction_find(decide, event->id);

	if (transaction)
		return 0;
	transaction = transaction_add(decide, event->id, event->owner, event->participants,
				      event->n_participants);
	if (!transaction)
		return cell_fail(err, -ENOMEM, "recovering a transaction");
	transaction->began_ms = now_ms;
	transaction->lease = event->lease;
	if (transaction->lease)
		propose(decide, transaction, out);
	else
		commit(decide, transaction, now_ms);
	return 0;
}

/* It answered, or not: what comes next for it. */
static void judge(struct participant *participant, bool is_well, uint64_t now_ms)
{
	if (is_well) {
		participant->wait_ms = 0;
		return;
	}
	/* Of several that fail at once, the first counts. */
	if (participant->wait_ms && now_ms < participant->retry_ms)
		return;
	participant->wait_ms =
		backoff_next(participant->wait_ms, DECIDE_RETRY_MIN_MS, DECIDE_RETRY_MAX_MS);
	participant->retry_ms = now_ms + participant->wait_ms;
}

static void part_acked(struct decide *decide, struct part *part, uint64_t version,
		       struct decide_effects *out)
{
	struct transaction *transaction = part->transaction;

	part->is_acked = true;
	part->version = version;
	transaction->n_acked++;
	if (!is_known_everywhere(transaction))
		return;
	answer(transaction, out);
	if (transaction->holds_key)
		effect(out, DECIDE_RELEASE, transaction->id)->lease = transaction->lease;
	else if (transaction->list == &decide->overdue)
		forget(decide, transaction, out);
}

static struct part *find_part(const struct decide *decide, const uint8_t *id,
			      const struct participant *participant)
{
	struct transaction *transaction = transaction_find(decide, id);

	for (size_t i = 0; transaction && i < transaction->n_parts; i++)
		if (transaction->parts[i].participant == participant)
			return &transaction->parts[i];
	return NULL;
}

/*
 * A cell that does not know what it is told of cannot have prepared it. A database may have
 * prepared it on another node.
 */
static bool is_settled(const struct decide_event *message)
{
	return message->code == 0 || (message->code == CELL_UNIMPLEMENTED &&
				      !decide_database_of(message->participant));
}

static void on_acked(struct decide *decide, const struct decide_event *event, uint64_t now_ms,
		     struct decide_effects *out)
{
	struct participant *participant = participant_find(decide, event->participant);
	struct part *part;

	cell_assert(participant && participant->in_flight);
	participant->in_flight--;
	decide->in_flight--;
	judge(participant, is_settled(event), now_ms);
	part = event->is_commit ? find_part(decide, event->id, participant) : NULL;
	if (part && !part->is_acked && !is_settled(event))
		queue_part(part, true);
	else if (part && !part->is_acked)
		part_acked(decide, part, event->version, out);
	participant_unref(decide, participant);
	tell_more(decide, now_ms, out);
}

static void keep_no_longer(struct decide *decide, struct transaction *transaction,
			   struct decide_effects *out)
{
	if (is_finished(transaction))
		forget(decide, transaction, out);
	else
		transaction_move(&decide->overdue, transaction);
}

/* As much as fits into one step; what is left is still due. */
static bool has_room(const struct decide_effects *out)
{
	return out->n + DECIDE_TELLS_MAX <= DECIDE_EFFECTS_MAX;
}

static void on_time(struct decide *decide, uint64_t now_ms, struct decide_effects *out)
{
	struct transaction *transaction;

	while (has_room(out) &&
	       (transaction =
			list_first(&decide->answering, struct transaction, answer_link)) &&
	       now_ms >= transaction->answer_ms) {
		if (waits_for_replica(transaction))
			answer_later(decide, transaction, now_ms);
		else
			answer(transaction, out);
	}
	while (has_room(out) &&
	       (transaction = list_first(&decide->pending, struct transaction, link)) &&
	       now_ms >= transaction->due_ms)
		give_up(decide, transaction, now_ms, out);
	while (has_room(out) &&
	       (transaction = list_first(&decide->keeping, struct transaction, link)) &&
	       now_ms >= transaction->due_ms)
		keep_no_longer(decide, transaction, out);
	if (out->n == 0)
		tell_more(decide, now_ms, out);
}

int decide_step(struct decide *decide, const struct decide_event *event, uint64_t now_ms,
		struct decide_effects *out, struct cell_error *err)
{
	if (costly_checks_run())
		decide_assert(decide);
	out->n = 0;
	switch (event->kind) {
	case DECIDE_BEGIN: return on_begin(decide, event, now_ms, err);
	case DECIDE_JOIN:
		return event->owner ? on_begin(decide, event, now_ms, err)
				    : on_join(decide, event, now_ms, err);
	case DECIDE_COMMIT: return on_commit(decide, event, now_ms, out, err);
	case DECIDE_ABORT: return on_abort(decide, event, now_ms, out, err);
	case DECIDE_LOGGED: on_logged(decide, event, now_ms, out); return 0;
	case DECIDE_PROPOSED: on_proposed(decide, event, now_ms, out); return 0;
	case DECIDE_RELEASED: on_released(decide, event, out); return 0;
	case DECIDE_RECOVER: return on_recover(decide, event, now_ms, out, err);
	case DECIDE_ACKED: on_acked(decide, event, now_ms, out); return 0;
	case DECIDE_TIME: on_time(decide, now_ms, out); return 0;
	}
	return cell_fail(err, CELL_INTERNAL, "event %d", (int)event->kind);
}

uint64_t decide_due_ms(const struct decide *decide)
{
	const struct transaction *pending =
		list_first(&decide->pending, struct transaction, link);
	const struct transaction *kept =
		list_first(&decide->keeping, struct transaction, link);
	const struct transaction *answered =
		list_first(&decide->answering, struct transaction, answer_link);
	const struct participant *participant;
	uint64_t due = UINT64_MAX;

	if (pending && pending->due_ms < due)
		due = pending->due_ms;
	if (kept && kept->due_ms < due)
		due = kept->due_ms;
	if (answered && answered->answer_ms < due)
		due = answered->answer_ms;
	list_walk(participant, &decide->participants, struct participant, link) {
		if (!list_is_empty(&participant->queue) &&
		    may_tell(decide, participant, UINT64_MAX)) {
			uint64_t at = participant->wait_ms ? participant->retry_ms : 0;

			due = at < due ? at : due;
		}
	}
	return due;
}
