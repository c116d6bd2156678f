#include "record.h"

#include <assert.h>
#include <string.h>

/* Inlined: hashing a short record takes fewer instructions than a call. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#define HEAD_MAGIC UINT64_C(0x316c61776c6c6563) /* "cellwal1" */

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
	if (head->magic != HEAD_MAGIC ||
	    head->sum != XXH3_64bits(head, offsetof(struct wal_head, sum)))
		return WAL_HEAD_BAD;
	if (head->version > WAL_VERSION)
		return WAL_HEAD_NEWER;
	if (head->file_bytes < WAL_FILE_BYTES_MIN || head->file_bytes > WAL_FILE_BYTES_MAX ||
	    head->file_bytes % WAL_BLOCK || head->previous > head->file_bytes ||
	    !head->needed || head->needed > head->file || head->file >= UINT32_MAX)
		return WAL_HEAD_BAD;
	return WAL_HEAD_GOOD;
}

static uint64_t sum_of(const uint8_t *bytes, size_t len, uint64_t store, uint64_t place)
{
	return XXH3_64bits_withSeed(bytes + sizeof(uint64_t),
				    sizeof(struct wal_record) - sizeof(uint64_t) + len,
				    store ^ place);
}

uint64_t wal_record_seal(uint8_t *bytes, uint64_t store, uint64_t place)
{
	struct wal_record *record = (struct wal_record *)(void *)bytes;

	record->sum = sum_of(bytes, record->len, store, place);
	return record->sum;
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

static const struct wal_record *write_start(const uint8_t *bytes, size_t room, uint64_t store,
					    uint64_t place)
{
	const struct wal_record *record = (const void *)bytes;

	if (room < sizeof *record || record->kind != WAL_WRITE || record->len ||
	    record->write.bytes < sizeof *record || record->write.bytes > room)
		return NULL;
	return wal_record_at(bytes, room, store, place);
}

const struct wal_record *wal_write_at(const uint8_t *bytes, size_t room, uint64_t store,
				      uint64_t place, size_t *ret_bad)
{
	const struct wal_record *record, *first = write_start(bytes, room, store, place);
	uint64_t sums = 0;

	*ret_bad = 0;
	if (!first)
		return NULL;
	for (size_t at = sizeof *first; at < first->write.bytes;
	     at += wal_record_bytes(record->len)) {
		*ret_bad = at;
		record =
			wal_record_at(bytes + at, first->write.bytes - at, store, place + at);
		if (!record)
			return NULL;
		sums += record->sum;
	}
	return sums == first->write.sums ? first : NULL;
}

bool wal_write_find(const uint8_t *bytes, size_t room, uint64_t store, uint64_t place)
{
	for (size_t at = 0; at < room; at += 8)
		if (write_start(bytes + at, room - at, store, place + at))
			return true;
	return false;
}
