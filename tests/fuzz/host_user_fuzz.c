/*
 * A request of a hosted program, which cell-host edits. The message stays as it is. The
 * host's own values do not leave, and the program cannot make it add a ticket.
 */
#include "cell-host/user.h"
#include "libcell/wire/entries.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must_lack_user(struct cell_bytes bytes)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct cell_entries values;

	/* The receiver refuses a bad list. */
	if (!bytes.len || entries_check(bytes, ENTRIES_VALUES, NULL) < 0)
		return;
	cell_assert(entries_decode(&values, bytes, &arena, NULL) == 0);
	cell_assert(!cell_entries_find(values, "cell-user"));
	cell_assert(!cell_entries_find(values, "cell-grant"));
	cell_assert(!cell_entries_find(values, "cell-ticket"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct frame header = { .length = (uint32_t)size, .total = (uint32_t)size };
	struct frame_metadata before, after;
	size_t used_before, used_after;
	uint8_t *body = malloc(size + 1);
	struct users users;

	cell_assert(body && users_init(&users, NULL) == 0);
	memcpy(body, data, size);
	user_pass_on(&users, &header, body, true);
	cell_assert(header.length <= size && header.total == header.length);
	if (frame_metadata_decode(&before, &used_before, data, size, NULL) < 0) {
		cell_assert(header.length == size && memcmp(body, data, size) == 0);
	} else {
		cell_assert(frame_metadata_decode(&after, &used_after, body, header.length,
						  NULL) == 0);
		cell_assert(header.length - used_after == size - used_before);
		cell_assert(
			!memcmp(body + used_after, data + used_before, size - used_before));
		cell_assert(!after.ticket ||
			    (after.ticket_len == before.ticket_len &&
			     !memcmp(after.ticket, before.ticket, after.ticket_len)));
		must_lack_user(
			(struct cell_bytes){ .at = after.values, .len = after.values_len });
	}
	free(body);
	return 0;
}
