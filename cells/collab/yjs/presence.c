#include "presence.h"

#include "stand_in.h"
#include "wire.h"

#include <cell/internal/json_depth.h>
#include <cell/internal/memory.h>
#include <jansson.h>
#include <stdlib.h>

#define DEPTH_MAX 100

static const struct cell_bytes absent = { .at = (const uint8_t *)"null", .len = 4 };

/* One item of a message. */
struct claim {
	uint64_t client, clock;
	struct cell_bytes state;
};

static bool state_is(struct cell_bytes state, const void *text, size_t len)
{
	return state.len == len && memcmp(state.at, text, len) == 0;
}

/* Every other client would throw an exception for it. */
static bool state_is_broken(struct cell_bytes state)
{
	json_auto_t *json = stand_in_parse(state);

	return !json;
}

static struct presence_entry *entry_find(struct presence *presence, uint64_t client)
{
	struct presence_entry *entry;

	list_walk(entry, &presence->entries, struct presence_entry, node)
		if (entry->client == client)
			return entry;
	return NULL;
}

static void entry_free(struct presence *presence, struct presence_entry *entry)
{
	if (entry->sender)
		entry->sender->n_clients--;
	presence->n_entries--;
	presence->size_bytes -= sizeof *entry + entry->len;
	list_unlink(&entry->node);
	free(entry);
}

static void entry_withdraw(struct presence *presence, struct presence_entry *entry,
			   uint64_t now_ms)
{
	presence->version += entry->is_present;
	presence->is_changed = entry->is_changed = true;
	entry->is_present = false;
	entry->heard_ms = now_ms;
}

static bool entry_replace(struct presence *presence, struct presence_entry *old,
			  struct presence_sender *sender, const struct claim *claim,
			  uint64_t now_ms)
{
	const size_t user_size = strlen(sender->user) + 1;
	struct presence_entry *entry =
		calloc(1, sizeof *entry + claim->state.len + 1 + user_size);

	if (!entry)
		return false;
	*entry = (struct presence_entry){ .client = claim->client,
					  .clock = claim->clock,
					  .heard_ms = now_ms,
					  .sender = sender,
					  .is_present = true,
					  .is_changed = true,
					  .len = claim->state.len };
	memcpy(entry->state, claim->state.at, entry->len);
	entry->user = memcpy(entry->state + entry->len + 1, sender->user, user_size);
	if (!old || !old->is_present || !state_is(claim->state, old->state, old->len))
		presence->version++;
	if (old)
		entry_free(presence, old);
	list_append(&presence->entries, &entry->node);
	presence->n_entries++;
	presence->size_bytes += sizeof *entry + entry->len;
	presence->is_changed = true;
	sender->n_clients++;
	return true;
}

/* Clients echo all that they hear, so most claims are outdated. False without memory. */
static bool claim_apply(struct presence *presence, struct presence_sender *sender,
			const struct claim *claim, uint64_t now_ms)
{
	struct presence_entry *old = entry_find(presence, claim->client);
	const bool is_own = old && old->sender == sender;

	if (state_is(claim->state, absent.at, absent.len)) {
		if (is_own && old->is_present && claim->clock >= old->clock) {
			old->clock = claim->clock;
			entry_withdraw(presence, old, now_ms);
		}
		return true;
	}
	if (old && claim->clock <= old->clock) {
		/* It may have reconnected. When it hears of its removal, it raises its clock.
		 */
		if (!old->is_present)
			entry_withdraw(presence, old, old->heard_ms);
		return true;
	}
	if (old && strcmp(old->user, sender->user) != 0)
		return true;
	if (!old && presence->n_entries >= PRESENCE_ENTRIES_MAX)
		return true;
	if (!is_own && sender->n_clients >= PRESENCE_CLIENTS_MAX)
		return true;
	if (presence->size_bytes + claim->state.len >
	    PRESENCE_BYTES_MAX + (old ? old->len : 0))
		return true;
	if (json_is_too_deep(claim->state.at, claim->state.len, DEPTH_MAX) ||
	    state_is_broken(claim->state))
		return true;
	return entry_replace(presence, old, sender, claim, now_ms);
}

int presence_apply(struct presence *presence, struct presence_sender *sender,
		   struct cell_bytes body, uint64_t now_ms, struct cell_error *err)
{
	struct cell_reader reader = cell_reader(body.at, body.len);
	const size_t n = wire_read_count(&reader, 3);

	if (n > PRESENCE_ENTRIES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%zu awareness states, limit %d",
				 n, PRESENCE_ENTRIES_MAX);
	for (size_t i = 0; i < n; i++) {
		struct claim claim;

		claim.client = wire_read_number(&reader);
		claim.clock = wire_read_number(&reader);
		claim.state = wire_read_bytes(&reader);
		if (reader.failed)
			break;
		if (claim.state.len > PRESENCE_STATE_MAX)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "an awareness state of %zu bytes, limit %u",
					 claim.state.len, PRESENCE_STATE_MAX);
		if (!claim_apply(presence, sender, &claim, now_ms))
			return no_memory(err, "an awareness state");
	}
	if (!cell_reader_is_done(&reader))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the awareness message is broken");
	return 0;
}

void presence_leave(struct presence *presence, struct presence_sender *sender,
		    uint64_t now_ms)
{
	struct presence_entry *entry;

	list_walk(entry, &presence->entries, struct presence_entry, node) {
		if (entry->sender != sender)
			continue;
		entry->sender = NULL;
		entry_withdraw(presence, entry, now_ms);
	}
	sender->n_clients = 0;
}

void presence_expire(struct presence *presence, uint64_t now_ms)
{
	struct presence_entry *entry;

	list_walk(entry, &presence->entries, struct presence_entry, node) {
		if (now_ms < entry->heard_ms + PRESENCE_TIMEOUT_MS)
			continue;
		if (entry->is_present)
			entry_withdraw(presence, entry, now_ms);
		else
			entry_free(presence, entry);
	}
}

static bool entry_is_in(const struct presence_entry *entry, enum presence_part part)
{
	return part == PRESENCE_ALL ? entry->is_present : entry->is_changed;
}

struct cell_bytes presence_encode(struct presence *presence, enum presence_part part,
				  struct cell_arena *arena)
{
	const size_t size = WIRE_NUMBER_SIZE + presence->size_bytes;
	uint8_t *bytes = cell_arena_alloc(arena, size);
	struct presence_entry *entry;
	struct cell_writer writer;
	size_t n = 0;

	if (!bytes)
		return (struct cell_bytes){ 0 };
	writer = cell_writer(bytes, size);
	list_walk(entry, &presence->entries, struct presence_entry, node)
		n += entry_is_in(entry, part);
	wire_write_number(&writer, n);
	list_walk(entry, &presence->entries, struct presence_entry, node) {
		const struct cell_bytes state = { .at = (uint8_t *)entry->state,
						  .len = entry->len };

		if (!entry_is_in(entry, part))
			continue;
		wire_write_number(&writer, entry->client);
		wire_write_number(&writer, entry->clock);
		wire_write_bytes(&writer, entry->is_present ? state : absent);
		if (part == PRESENCE_CHANGES)
			entry->is_changed = false;
	}
	if (part == PRESENCE_CHANGES)
		presence->is_changed = false;
	return (struct cell_bytes){ .at = bytes, .len = (size_t)(writer.at - bytes) };
}

void presence_init(struct presence *presence)
{
	*presence = (struct presence){ 0 };
	list_init(&presence->entries);
}

void presence_deinit(struct presence *presence)
{
	struct presence_entry *entry;

	list_walk(entry, &presence->entries, struct presence_entry, node)
		entry_free(presence, entry);
}
