#include "record.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <sodium.h>

#define CHECKSUM_BYTES 4

static uint32_t checksum(const uint8_t *record, const uint8_t *end)
{
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	const uint8_t *start = record + CHECKSUM_BYTES;
	uint8_t sum[crypto_shorthash_BYTES];

	(void)crypto_shorthash(sum, start, (size_t)(end - start), key);
	return cell_load_u32(sum);
}

size_t record_encode(const struct record *record, uint8_t out[static RECORD_MAX_BYTES])
{
	struct cell_writer writer =
		cell_writer(out + CHECKSUM_BYTES, RECORD_MAX_BYTES - CHECKSUM_BYTES);
	const size_t len = strlen(record->name);

	cell_write_u8(&writer, (uint8_t)record->kind);
	cell_write_u8(&writer, (uint8_t)len);
	cell_write_u32(&writer, record->generation);
	cell_write_u64(&writer, record->id);
	cell_write_u64(&writer, record->maker);
	cell_write_u64(&writer, record->time_ms);
	cell_write_u64(&writer, record->stamp);
	cell_write_bytes(&writer, record->secret, sizeof record->secret);
	cell_write_bytes(&writer, record->name, len);
	cell_store_u32(out, checksum(out, writer.at));
	return (size_t)(writer.at - out);
}

bool record_read(struct cell_reader *reader, struct record *record)
{
	const uint8_t *start = reader->at, *secret, *name;
	const uint32_t sum = cell_read_u32(reader);
	size_t len;

	*record = (struct record){ .kind = cell_read_u8(reader) };
	len = cell_read_u8(reader);
	record->generation = cell_read_u32(reader);
	record->id = cell_read_u64(reader);
	record->maker = cell_read_u64(reader);
	record->time_ms = cell_read_u64(reader);
	record->stamp = cell_read_u64(reader);
	secret = cell_read_bytes(reader, sizeof record->secret);
	name = cell_read_bytes(reader, len);
	if (!secret || !name || len >= sizeof record->name)
		return false;
	memcpy(record->secret, secret, sizeof record->secret);
	memcpy(record->name, name, len);
	if (record->kind < RECORD_KEY || record->kind > RECORD_BLANK)
		return false;
	return strlen(record->name) == len && sum == checksum(start, reader->at);
}

int record_append(struct cell_arena *arena, struct cell_bytes *bytes,
		  const struct record *record, struct cell_error *err)
{
	uint8_t encoded[RECORD_MAX_BYTES];
	const size_t len = record_encode(record, encoded);
	const uint8_t *longer = arena_extend(arena, bytes->at, bytes->len, encoded, len);

	if (!longer)
		return no_memory(err, "a list of keys");
	bytes->at = longer;
	bytes->len += len;
	return 0;
}

bool record_is_notice(const struct record *record)
{
	return record->kind == RECORD_TOMBSTONE || record->kind == RECORD_HASH_KEY ||
	       record->kind == RECORD_EXPECTED || record->kind == RECORD_WAIVED;
}

uint64_t record_digest(const void *bytes, size_t len)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash(hash, sizeof hash, bytes, len, NULL, 0);
	return cell_load_u64(hash);
}
