#include "table_conflict.h"

#include <cell/internal/part.h>
#include <cell/internal/strbuf.h>
#include <errno.h>
#include <string.h>

struct seen {
	struct hash_link link; /* must be the first */
	struct seen *next;     /* of the same row */
	struct strbuf key;
};

static bool field_add(struct strbuf *key, struct cell_bytes row, uint32_t number)
{
	struct part field;

	for (const uint8_t *at = row.at; part_next(&at, row.at + row.len, &field);)
		if (field.field == number) {
			strbuf_add(key, (const char *)field.start,
				   (size_t)(field.end - field.start));
			return true;
		}
	return false;
}

static bool is_seen(const struct conflicts *conflicts, const struct seen *it)
{
	for (struct hash_link *at = hash_first(&conflicts->seen, it->link.hash); at;
	     at = hash_next(at)) {
		const struct strbuf *key = &((const struct seen *)at)->key;

		if (key->len == it->key.len && memcmp(key->text, it->key.text, key->len) == 0)
			return true;
	}
	return false;
}

int conflicts_add(struct conflicts *conflicts, struct cell_bytes row, bool *ret_is_taken)
{
	const uint32_t *at = conflicts->results, *end = at + conflicts->n_results;
	struct seen *keys = NULL;

	*ret_is_taken = false;
	while (at < end && !*ret_is_taken) {
		struct seen *it = cell_arena_alloc(&conflicts->arena, sizeof *it);
		bool has_null = false;

		if (!it)
			return -ENOMEM;
		*it = (struct seen){ .next = keys, .key = strbuf_new(&conflicts->arena) };
		for (at++; at < end && *at; at++)
			has_null |= !field_add(&it->key, row, *at);
		if (it->key.failed)
			return -ENOMEM;
		conflicts->has_null |= has_null;
		if (has_null)
			continue;
		it->link.hash = hash_bytes(0, it->key.text, it->key.len);
		*ret_is_taken = is_seen(conflicts, it);
		keys = it;
	}
	for (; keys && !*ret_is_taken; keys = keys->next)
		if (hash_add(&conflicts->seen, &keys->link, keys->link.hash) < 0)
			return -ENOMEM;
	return 0;
}

void conflicts_clear(struct conflicts *conflicts)
{
	hash_deinit(&conflicts->seen);
	conflicts->seen = (struct hash){ 0 };
	conflicts->has_null = false;
	cell_arena_deinit(&conflicts->arena);
	cell_arena_init(&conflicts->arena, 0);
}
