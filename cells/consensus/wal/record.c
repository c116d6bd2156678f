#include "record.h"

#include <assert.h>
#include <string.h>

/* In here, not linked: short records are hashed in fewer instructions than a call takes. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#define HEAD_MAGIC  UINT64_C(0x316c61776c6c6563) /* "cellwal1" */
#define WRITE_MAGIC UINT64_C(0x9d5f7e0a6b31c284)

static_assert(sizeof(struct wal_head) == 64, "as it is in the files");
static_assert(sizeof(struct wal_record) == 40, "as it is in the files");
static_assert(sizeof(struct wal_state) == 40, "as it is in the files");

void wal_head_seal(struct wal_head *head)
{
	head->magic = HEAD_MAGIC;
	head->version = WAL_VERSION;
	head->sum = XXH3_64bits(head, offsetof(struct wal_head, sum));
}

enum wal_head_state wal_head_check(const struct wal_head *head)
{
	static const struct wal_head blank;

	if (memcmp(head, &blank, sizeof blank) == 0)
		return WAL_HEAD_BLANK;
	return head->magic == HEAD_MAGIC &&
			       head->sum == XXH3_64bits(head, offsetof(struct wal_head, sum))
		       ? WAL_HEAD_GOOD
		       : WAL_HEAD_BAD;
}

static uint64_t sum_of(const uint8_t *bytes, size_t len, uint64_t store, uint64_t place)
{
	return XXH3_64bits_withSeed(bytes + sizeof(uint64_t),
				    sizeof(struct wal_record) - sizeof(uint64_t) + len,
				    store ^ place);
}

void wal_record_seal(uint8_t *bytes, uint64_t store, uint64_t place)
{
	struct wal_record *record = (struct wal_record *)(void *)bytes;

	record->sum = sum_of(bytes, record->len, store, place);
}

const struct wal_record *wal_record_at(const uint8_t *bytes, size_t room, uint64_t store,
				       uint64_t place)
{
	const struct wal_record *record = (const struct wal_record *)(const void *)bytes;

	if (room < sizeof *record || record->kind < WAL_WRITE || record->kind > WAL_DROP ||
	    record->len > room - sizeof *record || wal_record_bytes(record->len) > room ||
	    record->sum != sum_of(bytes, record->len, store, place))
		return NULL;
	return record;
}

struct wal_record wal_write_record(uint64_t number, size_t bytes)
{
	return (struct wal_record){
		.kind = WAL_WRITE, .group = WRITE_MAGIC, .index = number, .term = bytes
	};
}

static const struct wal_record *write_at(const uint8_t *bytes, size_t room, uint64_t store,
					 uint64_t place)
{
	const struct wal_record *record = (const struct wal_record *)(const void *)bytes;

	if (room < sizeof *record || record->group != WRITE_MAGIC ||
	    record->kind != WAL_WRITE || record->len || record->term < sizeof *record)
		return NULL;
	return wal_record_at(bytes, room, store, place);
}

bool wal_write_check(const uint8_t *bytes, size_t room, uint64_t store, uint64_t place,
		     size_t *ret_bytes, size_t *ret_bad)
{
	const struct wal_record *record = write_at(bytes, room, store, place);
	size_t len = record ? record->term : 0;

	*ret_bad = 0;
	if (!record || len > room)
		return false;
	for (size_t at = sizeof *record; at < len;
	     at += wal_record_bytes(((const struct wal_record *)(const void *)(bytes + at))
					    ->len)) {
		*ret_bad = at;
		if (!wal_record_at(bytes + at, len - at, store, place + at))
			return false;
	}
	*ret_bytes = len;
	return true;
}

bool wal_write_find(const uint8_t *bytes, size_t len, uint64_t store, uint64_t place)
{
	for (size_t at = 0; at + sizeof(struct wal_record) <= len; at += 8)
		if (write_at(bytes + at, len - at, store, place + at))
			return true;
	return false;
}
