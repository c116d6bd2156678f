/* The input as messages of a y-websocket client, each behind its length. */
#include "collab/yjs/clocks.h"
#include "collab/yjs/originals.h"
#include "collab/yjs/presence.h"
#include "collab/yjs/stand_in.h"
#include "collab/yjs/wire.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Stand-ins leave an update valid, and its originals make it what it was. */
static void values_try(struct update *update, struct cell_arena *arena)
{
	const struct cell_bytes before = update_encode(update, arena);
	struct originals originals = { 0 };
	struct cell_bytes after;

	cell_assert(originals_add(&originals, update) && stand_in_update(update, arena));
	cell_assert(update_decode(update_encode(update, arena), arena, update, NULL) == 0);
	cell_assert(originals_restore(&originals, update));
	after = update_encode(update, arena);
	cell_assert(after.len == before.len && memcmp(after.at, before.at, after.len) == 0);
	originals_deinit(&originals);
}

/* A trimmed update needs nothing that is missing, and a repaired one is still valid. */
static void update_try(struct clocks *clocks, struct cell_bytes body,
		       struct cell_arena *arena)
{
	struct update update;

	if (update_decode(body, arena, &update, NULL) < 0)
		return;
	(void)clocks_trim(clocks, &update);
	cell_assert(update_decode(update_encode(&update, arena), arena, &update, NULL) == 0);
	cell_assert(!clocks_trim(clocks, &update));
	cell_assert(clocks_add(clocks, &update));
	(void)clocks_split(clocks, &update);
	cell_assert(clocks_repair(clocks, &update, arena));
	cell_assert(update_decode(update_encode(&update, arena), arena, &update, NULL) == 0);
	values_try(&update, arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct presence_sender senders[] = { { .user = "" },
					     { .user = "" },
					     { .user = "ada" } };
	struct cell_reader reader = cell_reader(data, size);
	struct cell_arena arena = { 0 };
	struct clocks clocks = { 0 };
	struct presence presence;

	presence_init(&presence);
	for (uint64_t now_ms = 0;; now_ms += 10000) {
		const struct cell_bytes bytes = wire_read_bytes(&reader);
		struct presence_sender *sender = &senders[now_ms % 3];
		struct wire_message message;

		if (reader.failed)
			break;
		if (!wire_decode(bytes, &message))
			presence_leave(&presence, sender, now_ms);
		else if (message.type == WIRE_VECTOR)
			(void)vector_is_valid(message.body);
		else if (message.type == WIRE_PRESENCE)
			(void)presence_apply(&presence, sender, message.body, now_ms, NULL);
		else if (message.body.at)
			update_try(&clocks, message.body, &arena);
		presence_expire(&presence, now_ms);
		(void)presence_encode(&presence, PRESENCE_CHANGES, &arena);
	}
	presence_deinit(&presence);
	clocks_deinit(&clocks);
	cell_arena_deinit(&arena);
	return 0;
}
