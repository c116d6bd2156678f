#include "members.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int read_members(struct wal_members *members, const uint8_t *bytes, size_t len)
{
	uint8_t *copy;
	int r;

	*members = (struct wal_members){ 0 };
	cell_arena_init(&members->arena, 0);
	copy = arena_copy(&members->arena, bytes, len);
	if (!copy)
		return -ENOMEM;
	members->bytes = copy;
	members->len = len;
	r = consensus_members_type.decode(&members->members, copy, len,
					  CELL_DECODE_BYTES_STAY, &members->arena, NULL);
	if (r < 0)
		cell_arena_deinit(&members->arena);
	return r;
}

static void drop(struct wal_changes *changes, size_t at, size_t n)
{
	for (size_t i = at; i < at + n; i++)
		cell_arena_deinit(&changes->items[i].arena);
	changes->n -= n;
	if (changes->n > at)
		memmove(changes->items + at, changes->items + at + n,
			(changes->n - at) * sizeof *changes->items);
}

void wal_changes_deinit(struct wal_changes *changes)
{
	drop(changes, 0, changes->n);
	free(changes->items);
	*changes = (struct wal_changes){ 0 };
}

int wal_changes_set(struct wal_changes *changes, uint64_t index, const uint8_t *bytes,
		    size_t len)
{
	struct wal_members added;
	size_t at = changes->n;
	int r;

	if (!array_reserve(changes->items, changes->room, changes->n + 1))
		return -ENOMEM;
	r = read_members(&added, bytes, len);
	if (r < 0)
		return r;
	added.index = index;
	while (at > 0 && changes->items[at - 1].index >= index)
		at--;
	if (at < changes->n && changes->items[at].index == index)
		drop(changes, at, 1);
	memmove(changes->items + at + 1, changes->items + at,
		(changes->n++ - at) * sizeof added);
	changes->items[at] = added;
	return 0;
}

void wal_changes_truncate(struct wal_changes *changes, uint64_t from)
{
	while (changes->n > 1 && changes->items[changes->n - 1].index >= from)
		drop(changes, changes->n - 1, 1);
}

void wal_changes_compact(struct wal_changes *changes, uint64_t first)
{
	while (changes->n > 1 && changes->items[1].index < first)
		drop(changes, 0, 1);
	changes->items[0].index = 0;
}

const struct wal_members *wal_changes_at(const struct wal_changes *changes, uint64_t index)
{
	size_t i = changes->n;

	while (i > 1 && changes->items[i - 1].index > index)
		i--;
	return &changes->items[i - 1];
}
