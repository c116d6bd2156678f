#include "transaction.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct decide *decide_new(void)
{
	struct decide *decide = calloc(1, sizeof *decide);

	if (!decide)
		return NULL;
	list_init(&decide->pending);
	list_init(&decide->logging);
	list_init(&decide->keeping);
	list_init(&decide->overdue);
	list_init(&decide->answering);
	list_init(&decide->participants);
	list_init(&decide->owners);
	return decide;
}

void decide_free(struct decide *decide)
{
	struct hash_link *at, *next;

	if (!decide)
		return;
	for (at = hash_each(&decide->known, NULL); at; at = next) {
		next = hash_each(&decide->known, at);
		transaction_remove(decide, cell_container_of(at, struct transaction, by_id));
	}
	/* Those that were being told of something that is gone. */
	while (!list_is_empty(&decide->participants)) {
		struct participant *participant =
			list_first(&decide->participants, struct participant, link);

		participant->refs = 1;
		participant_unref(decide, participant);
	}
	hash_deinit(&decide->known);
	free(decide);
}

/* Ids are random, so any bits of them will do. */
static uint64_t id_hash(const uint8_t *id)
{
	uint64_t hash;

	memcpy(&hash, id, sizeof hash);
	return hash;
}

struct transaction *transaction_find(const struct decide *decide, const uint8_t *id)
{
	struct hash_link *at = hash_first(&decide->known, id_hash(id));

	while (at && memcmp(cell_container_of(at, struct transaction, by_id)->id, id,
			    DECIDE_ID_BYTES) != 0)
		at = hash_next(at);
	return at ? cell_container_of(at, struct transaction, by_id) : NULL;
}

struct transaction *transaction_add(struct decide *decide, const uint8_t *id,
				    const char *owner, const char *const *participants,
				    size_t n)
{
	struct transaction *added = calloc(1, sizeof *added + n * sizeof added->parts[0]);

	if (!added)
		return NULL;
	for (; added->n_parts < n; added->n_parts++) {
		struct part *part = &added->parts[added->n_parts];

		part->transaction = added;
		part->participant = participant_ref(decide, participants[added->n_parts]);
		if (!part->participant)
			break;
	}
	if (added->n_parts < n || hash_add(&decide->known, &added->by_id, id_hash(id)) < 0) {
		while (added->n_parts)
			participant_unref(decide, added->parts[--added->n_parts].participant);
		free(added);
		return NULL;
	}
	memcpy(added->id, id, sizeof added->id);
	(void)snprintf(added->owner, sizeof added->owner, "%s", owner);
	return added;
}

void transaction_remove(struct decide *decide, struct transaction *transaction)
{
	hash_remove(&decide->known, &transaction->by_id);
	list_unlink(&transaction->link);
	if (transaction->stage < DECIDE_PROPOSING) {
		decide->n_pending--;
		owner_drop(decide, transaction->owner);
	}
	if (transaction->answer_ms)
		list_unlink(&transaction->answer_link);
	for (size_t i = 0; i < transaction->n_parts; i++) {
		struct part *part = &transaction->parts[i];

		if (part->is_queued)
			list_unlink(&part->link);
		participant_unref(decide, part->participant);
	}
	free(transaction);
}

/* Nearly all have the same time to go, so the place is at the end, or near it. */
void transaction_move(struct list *list, struct transaction *transaction)
{
	struct list *after = list;

	list_unlink(&transaction->link);
	transaction->list = list;
	while (after->prev != list &&
	       list_entry(after->prev, struct transaction, link)->due_ms >
		       transaction->due_ms)
		after = after->prev;
	list_append(after, &transaction->link);
}

struct participant *participant_find(const struct decide *decide, const char *name)
{
	struct participant *found;

	list_walk(found, &decide->participants, struct participant, link) {
		if (strcmp(found->name, name) == 0)
			return found;
	}
	return NULL;
}

struct participant *participant_ref(struct decide *decide, const char *name)
{
	struct participant *participant = participant_find(decide, name);

	if (!participant) {
		participant = calloc(1, sizeof *participant);
		if (!participant)
			return NULL;
		(void)snprintf(participant->name, sizeof participant->name, "%s", name);
		list_init(&participant->queue);
		list_append(&decide->participants, &participant->link);
		decide->n_participants++;
	}
	participant->refs++;
	return participant;
}

void participant_unref(struct decide *decide, struct participant *participant)
{
	if (--participant->refs)
		return;
	list_unlink(&participant->link);
	decide->n_participants--;
	free(participant);
}

static struct owner *owner_find(const struct decide *decide, const char *name)
{
	struct owner *found;

	list_walk(found, &decide->owners, struct owner, link) {
		if (strcmp(found->name, name) == 0)
			return found;
	}
	return NULL;
}

size_t owner_pending(const struct decide *decide, const char *name)
{
	const struct owner *owner = owner_find(decide, name);

	return owner ? owner->pending : 0;
}

bool owner_add(struct decide *decide, const char *name)
{
	struct owner *owner = owner_find(decide, name);

	if (!owner) {
		owner = calloc(1, sizeof *owner);
		if (!owner)
			return false;
		(void)snprintf(owner->name, sizeof owner->name, "%s", name);
		list_append(&decide->owners, &owner->link);
	}
	owner->pending++;
	return true;
}

void owner_drop(struct decide *decide, const char *name)
{
	struct owner *owner = owner_find(decide, name);

	if (--owner->pending)
		return;
	list_unlink(&owner->link);
	free(owner);
}

void decide_assert(const struct decide *decide)
{
	const struct participant *participant;
	const struct owner *owner;
	size_t in_flight = 0, n_pending = 0;

	list_walk(participant, &decide->participants, struct participant, link)
		in_flight += participant->in_flight;
	list_walk(owner, &decide->owners, struct owner, link)
		n_pending += owner->pending;
	cell_assert(in_flight == decide->in_flight && in_flight <= DECIDE_TELLS_MAX);
	cell_assert(n_pending == decide->n_pending);
}
