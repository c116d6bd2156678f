#include "key.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>
#include <stdio.h>
#include <string.h>

static const char *const prefixes[] = {
	[COORD_KIND_MUTEX] = KEY_LOCKS "mutex/", [COORD_KIND_LEADER] = KEY_LOCKS "leader/",
	[COORD_KIND_ONCE] = KEY_LOCKS "once/",   [COORD_KIND_MARK] = "coord/mark/",
	[COORD_KIND_LIMIT] = "coord/limit/",
};

static void append(struct key *key, const void *bytes, size_t len)
{
	cell_assert(len < KEY_SIZE - key->len);
	memcpy(key->bytes + key->len, bytes, len);
	key->len += len;
}

struct key key_of_kind(enum coord_kind kind)
{
	struct key key = { 0 };

	append(&key, prefixes[kind], strlen(prefixes[kind]));
	return key;
}

struct key key_of_name(enum coord_kind kind, const char *name)
{
	struct key key = key_of_kind(kind);

	append(&key, name, strlen(name) + 1);
	return key;
}

struct key key_of_place(enum coord_kind kind, const char *name, uint64_t ticket)
{
	struct key key = key_of_name(kind, name);
	char digits[17];

	(void)snprintf(digits, sizeof digits, "%016" PRIx64, ticket);
	append(&key, digits, 16);
	return key;
}

struct key key_of_period(const char *name, uint32_t period_ms)
{
	struct key key = key_of_name(COORD_KIND_LIMIT, name);
	char digits[11];

	(void)snprintf(digits, sizeof digits, "%" PRIu32, period_ms);
	append(&key, digits, strlen(digits) + 1);
	return key;
}

bool key_is_carry(const uint8_t *bytes, size_t len)
{
	return len && bytes[len - 1];
}

const char *key_name(enum coord_kind kind, const uint8_t *bytes, size_t len)
{
	size_t at = strlen(prefixes[kind]), name_len;

	if (len <= at || memcmp(bytes, prefixes[kind], at) != 0)
		return NULL;
	name_len = strnlen((const char *)bytes + at, len - at);
	if (!name_len || name_len == len - at || name_len > CELL_COORD_NAME_MAX)
		return NULL;
	return (const char *)bytes + at;
}

uint64_t key_name_hash(const uint8_t *bytes, size_t len)
{
	return len ? hash_bytes(0, bytes, strnlen((const char *)bytes, len)) : 0;
}

bool key_is(const struct key *key, const uint8_t *bytes, size_t len)
{
	return len && key->len == len && memcmp(key->bytes, bytes, len) == 0;
}

void queue_add(struct queue *queue, const uint8_t *bytes, size_t len, uint64_t created)
{
	queue->has_own |= created == queue->created;
	if (created >= queue->created || created <= queue->ahead_created || len >= KEY_SIZE)
		return;
	queue->ahead_created = created;
	queue->ahead.len = 0;
	append(&queue->ahead, bytes, len);
}
