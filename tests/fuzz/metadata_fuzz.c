/*
 * Metadata blocks, which a gateway passes on from other nodes. What is accepted keeps to
 * its limits, points into the body, and comes back the same when it is encoded again.
 */
#include "libcell/wire/entries.h"

#include <cell/cell.h>
#include <cell/internal/frame.h>
#include <errno.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must_be_within(const void *value, size_t len, const uint8_t *block, size_t used)
{
	cell_assert(!value || ((const uint8_t *)value >= block + 2 + 3 &&
			       (const uint8_t *)value + len <= block + used));
}

static void must_be_same(const void *a, size_t a_len, const void *b, size_t b_len)
{
	cell_assert(!a == !b);
	cell_assert(!a || (a_len == b_len && memcmp(a, b, a_len) == 0));
}

/* A list that is accepted gives the same bytes when it is decoded and encoded. */
static void try_list(struct cell_bytes bytes)
{
	struct cell_bytes again = { 0 };
	struct cell_entries list;
	struct cell_arena arena;

	if (bytes.len > FRAME_LIST_MAX || entries_check(bytes, ENTRIES_TYPES, NULL) < 0)
		return;
	cell_arena_init(&arena, 0);
	cell_assert(entries_decode(&list, bytes, &arena, NULL) == 0);
	cell_assert(entries_encode(&again, again, NULL, list, ENTRIES_TYPES, &arena, NULL) ==
		    0);
	must_be_same(bytes.at, bytes.len, again.at, again.len);
	cell_arena_deinit(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t bytes[2 + FRAME_METADATA_MAX + 3 + FRAME_LIST_MAX];
	struct frame_metadata first, again;
	struct cell_error err = { .code = 0 };
	size_t used = 0, encoded;
	int r = frame_metadata_decode(&first, &used, data, size, &err);

	cell_assert(r == err.code && used <= size);
	if (r < 0) {
		cell_assert(r == -EPROTO && *err.text);
		return 0;
	}
	cell_assert(used >= 2 && used <= sizeof bytes);
	must_be_within(first.trace, FRAME_TRACE_SIZE, data, used);
	must_be_within(first.principal, first.principal_len, data, used);
	must_be_within(first.idempotency_key, first.idempotency_key_len, data, used);
	must_be_within(first.values, first.values_len, data, used);
	if (first.values)
		try_list((struct cell_bytes){ .at = first.values, .len = first.values_len });
	cell_assert(!first.principal || first.principal_len > 0);
	cell_assert(first.idempotency_key_len <= FRAME_IDEMPOTENCY_KEY_MAX);

	encoded = frame_metadata_size(&first);
	cell_assert(encoded <= used);
	if (encoded == 0)
		return 0;
	cell_assert(frame_metadata_encode(&first, bytes) == bytes + encoded);
	cell_assert(frame_metadata_decode(&again, &used, bytes, encoded, &err) == 0);
	cell_assert(used == encoded);
	must_be_same(first.trace, FRAME_TRACE_SIZE, again.trace, FRAME_TRACE_SIZE);
	must_be_same(first.principal, first.principal_len, again.principal,
		     again.principal_len);
	must_be_same(first.idempotency_key, first.idempotency_key_len, again.idempotency_key,
		     again.idempotency_key_len);
	return 0;
}
