#include "ledger.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

/* A user who has tickets that are not revoked. */
struct holder {
	struct hash_link link;
	struct list entries;
	size_t bytes;
	char user[];
};

struct entry {
	struct hash_link link;
	struct list in_all;
	struct list in_state;  /* of its holder, or of the revoked ones */
	struct holder *holder; /* NULL once it is revoked */
	uint64_t revocation;   /* n_revoked after its own */
	uint64_t checked_ms, expires_ms, successor;
	uint32_t size, len;
	char session[]; /* and then LEN bytes of the ticket */
};

void ledger_init(struct ledger *ledger, uint64_t seed)
{
	*ledger = (struct ledger){ .seed = seed };
	list_init(&ledger->all);
	list_init(&ledger->revoked);
}

void ledger_deinit(struct ledger *ledger)
{
	ledger_sweep(ledger, UINT64_MAX);
	hash_deinit(&ledger->by_serial);
	hash_deinit(&ledger->by_user);
}

/* A serial is its own hash. */
static struct entry *entry_find(const struct ledger *ledger, uint64_t serial)
{
	struct hash_link *link = hash_first(&ledger->by_serial, serial);

	return link ? cell_container_of(link, struct entry, link) : NULL;
}

static struct holder *holder_find(const struct ledger *ledger, const char *user)
{
	struct hash_link *link = hash_first(&ledger->by_user, hash_text(ledger->seed, user));

	while (link && strcmp(cell_container_of(link, struct holder, link)->user, user) != 0)
		link = hash_next(link);
	return link ? cell_container_of(link, struct holder, link) : NULL;
}

static size_t holder_size(const char *user)
{
	return sizeof(struct holder) + strlen(user) + 1;
}

static struct holder *holder_new(struct ledger *ledger, const char *user)
{
	struct holder *holder = calloc(1, holder_size(user));

	if (!holder ||
	    hash_add(&ledger->by_user, &holder->link, hash_text(ledger->seed, user))) {
		free(holder);
		return NULL;
	}
	list_init(&holder->entries);
	strcpy(holder->user, user);
	ledger->bytes += holder_size(user);
	return holder;
}

/* Take ENTRY out of its state's list. Its holder goes with its last entry. */
static void entry_release(struct ledger *ledger, struct entry *entry)
{
	struct holder *holder = cell_steal(&entry->holder);

	list_unlink(&entry->in_state);
	if (!holder || (holder->bytes -= entry->size))
		return;
	hash_remove(&ledger->by_user, &holder->link);
	ledger->bytes -= holder_size(holder->user);
	free(holder);
}

/* A short ticket may wait behind a longer one, but never for more than one life. */
void ledger_sweep(struct ledger *ledger, uint64_t now_ms)
{
	struct entry *entry;

	while ((entry = list_first(&ledger->all, struct entry, in_all)) &&
	       entry->expires_ms <= now_ms) {
		entry_release(ledger, entry);
		list_unlink(&entry->in_all);
		hash_remove(&ledger->by_serial, &entry->link);
		ledger->bytes -= entry->size;
		free(entry);
	}
}

static size_t slot_of(const struct ledger *ledger, const char *user)
{
	return hash_text(ledger->seed, user) % LEDGER_SLOTS;
}

int ledger_add(struct ledger *ledger, const struct ledger_ticket *ticket,
	       struct cell_error *err)
{
	struct holder *holder = holder_find(ledger, ticket->user);
	struct entry *entry, *before = entry_find(ledger, ticket->renews);
	bool follows = holder && before && before->holder == holder &&
		       strcmp(before->session, ticket->session) == 0;
	size_t len = follows ? ticket->bytes.len : 0;
	size_t size = sizeof *entry + strlen(ticket->session) + 1 + len;

	if (ticket->checked_ms <= ledger->revoked_ms[slot_of(ledger, ticket->user)])
		return cell_fail(err, CELL_ABORTED, "a revocation came during the check");
	if (holder && holder->bytes + size > LEDGER_USER_MAX_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "this user has too many tickets; use each token for longer");
	if (ledger->bytes + size > LEDGER_MAX_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "auth has too many tickets; lower ticket-life in auth.conf");
	entry = malloc(size);
	if (!entry)
		return no_memory(err, "a ticket");
	*entry = (struct entry){ .checked_ms = ticket->checked_ms,
				 .expires_ms = ticket->expires_ms,
				 .size = (uint32_t)size,
				 .len = (uint32_t)len };
	if (hash_add(&ledger->by_serial, &entry->link, ticket->serial) == 0 &&
	    !(entry->holder = holder ?: holder_new(ledger, ticket->user)))
		hash_remove(&ledger->by_serial, &entry->link);
	if (!entry->holder) {
		free(entry);
		return no_memory(err, "a ticket");
	}
	strcpy(entry->session, ticket->session);
	if (follows) {
		memcpy((char *)entry + size - len, ticket->bytes.at, len);
		before->successor = ticket->serial;
	}
	list_append(&ledger->all, &entry->in_all);
	list_append(&entry->holder->entries, &entry->in_state);
	entry->holder->bytes += size;
	ledger->bytes += size;
	return 0;
}

int ledger_successor(const struct ledger *ledger, uint64_t serial, uint64_t now_ms,
		     struct cell_bytes *ret_bytes)
{
	const struct entry *first = entry_find(ledger, serial), *last = first, *next;

	if (!first || !first->holder || first->expires_ms <= now_ms)
		return CELL_UNAUTHENTICATED;
	while ((next = entry_find(ledger, last->successor)) && next->holder)
		last = next;
	if (last == first)
		return CELL_NOT_FOUND;
	*ret_bytes =
		(struct cell_bytes){ .at = (const uint8_t *)last + last->size - last->len,
				     .len = last->len };
	return 0;
}

static void entry_revoke(struct ledger *ledger, struct entry *entry, const char *session,
			 uint64_t at_ms)
{
	if (!entry->holder || entry->checked_ms > at_ms ||
	    (*session && strcmp(entry->session, session) != 0))
		return;
	entry_release(ledger, entry);
	list_append(&ledger->revoked, &entry->in_state);
	entry->revocation = ++ledger->n_revoked;
}

size_t ledger_revoke(struct ledger *ledger, const char *user, const char *session,
		     uint64_t at_ms)
{
	const uint64_t before = ledger->n_revoked;
	const size_t slot = slot_of(ledger, user);
	struct holder *holder = holder_find(ledger, user);
	struct entry *entry, *next;

	for (size_t i = *user ? slot : 0; i < (*user ? slot + 1 : LEDGER_SLOTS); i++)
		if (ledger->revoked_ms[i] < at_ms)
			ledger->revoked_ms[i] = at_ms;
	if (!*user)
		list_walk(entry, &ledger->all, struct entry, in_all)
			entry_revoke(ledger, entry, session, at_ms);
	/* The holder may go with the last entry, so the next one is found first. */
	next = holder ? list_first(&holder->entries, struct entry, in_state) : NULL;
	while ((entry = next)) {
		next = list_after(&holder->entries, &entry->in_state, struct entry, in_state);
		entry_revoke(ledger, entry, session, at_ms);
	}
	return ledger->n_revoked - before;
}

size_t ledger_news(const struct ledger *ledger, uint64_t since, uint64_t *serials)
{
	const struct entry *entry;
	size_t n = 0;

	list_walk_back(entry, &ledger->revoked, struct entry, in_state) {
		if (entry->revocation <= since)
			break;
		if (serials)
			serials[n] = entry->link.hash;
		n++;
	}
	return n;
}
