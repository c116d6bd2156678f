#include "archive.h"

#include <cell/bytes.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* A damaged length must not take all memory: a value is read in steps of this size. */
#define STEP_BYTES ((size_t)1 << 20)

static void head_encode(uint8_t out[static ARCHIVE_HEAD], const struct archive_record *record)
{
	out[0] = (uint8_t)record->kind;
	cell_store_u16(out + 1, (uint16_t)record->key.len);
	cell_store_u32(out + 3, (uint32_t)record->value.len);
}

bool archive_put(struct archive_buffer *buffer, const struct archive_record *record)
{
	size_t len = ARCHIVE_HEAD + record->key.len + record->value.len;
	struct cell_writer writer;

	if (!array_reserve(buffer->bytes, buffer->room, buffer->len + len))
		return false;
	writer = cell_writer(buffer->bytes + buffer->len, len);
	head_encode(cell_write_room(&writer, ARCHIVE_HEAD), record);
	cell_write_bytes(&writer, record->key.at, record->key.len);
	cell_write_bytes(&writer, record->value.at, record->value.len);
	buffer->len += len;
	return true;
}

void archive_buffer_deinit(struct archive_buffer *buffer)
{
	free(buffer->bytes);
	*buffer = (struct archive_buffer){ 0 };
}

void archive_sum_init(struct archive_sum *sum)
{
	(void)crypto_generichash_init(&sum->state, NULL, 0, ARCHIVE_SUM);
	archive_sum_add(sum, ARCHIVE_MAGIC, ARCHIVE_MAGIC_LEN);
}

void archive_sum_add(struct archive_sum *sum, const void *bytes, size_t len)
{
	(void)crypto_generichash_update(&sum->state, bytes, len);
}

void archive_sum_end(struct archive_sum *sum, uint8_t out[static ARCHIVE_HEAD + ARCHIVE_SUM])
{
	head_encode(out, &(struct archive_record){ ARCHIVE_END, .value.len = ARCHIVE_SUM });
	(void)crypto_generichash_final(&sum->state, out + ARCHIVE_HEAD, ARCHIVE_SUM);
}

/* ---- reading ---- */

static int damaged(struct cell_error *err)
{
	return cell_fail(err, CELL_DATA_LOSS, "it is damaged");
}

/* LEN more bytes into the buffer. */
static int take(struct archive_reader *reader, size_t len, struct cell_error *err)
{
	struct archive_buffer *buffer = &reader->buffer;

	while (len) {
		size_t step = len < STEP_BYTES ? len : STEP_BYTES;
		ssize_t n;

		if (!array_reserve(buffer->bytes, buffer->room, buffer->len + step))
			return no_memory(err, "an entry");
		n = reader->read(reader->userdata, buffer->bytes + buffer->len, step, err);
		if (n < 0)
			return (int)n;
		if ((size_t)n < step)
			return cell_fail(err, CELL_DATA_LOSS, "it is cut short");
		buffer->len += step;
		len -= step;
	}
	return 0;
}

static int name_take(struct archive_reader *reader, struct cell_store_bytes name,
		     struct cell_error *err)
{
	if (!name.len || name.len >= sizeof reader->name)
		return damaged(err);
	memcpy(reader->name, name.at, name.len);
	reader->name[name.len] = '\0';
	if (strspn(reader->name, "abcdefghijklmnopqrstuvwxyz0123456789-") != name.len)
		return damaged(err);
	return 0;
}

static int end_check(struct archive_reader *reader, struct cell_error *err)
{
	uint8_t end[ARCHIVE_HEAD + ARCHIVE_SUM];
	ssize_t more;

	archive_sum_end(&reader->sum, end);
	if (reader->buffer.len != sizeof end || memcmp(reader->buffer.bytes, end, sizeof end))
		return damaged(err);
	more = reader->read(reader->userdata, end, 1, err);
	if (more > 0)
		return damaged(err);
	return (int)more;
}

int archive_next(struct archive_reader *reader, struct archive_record *ret,
		 struct cell_error *err)
{
	struct archive_buffer *buffer = &reader->buffer;
	int r;

	buffer->len = 0;
	r = take(reader, ARCHIVE_HEAD, err);
	if (r < 0)
		return r;
	*ret = (struct archive_record){ .kind = buffer->bytes[0],
					.key.len = cell_load_u16(buffer->bytes + 1),
					.value.len = cell_load_u32(buffer->bytes + 3) };
	r = take(reader, ret->key.len + ret->value.len, err);
	if (r < 0)
		return r;
	ret->key.at = buffer->bytes + ARCHIVE_HEAD;
	ret->value.at = buffer->bytes + ARCHIVE_HEAD + ret->key.len;
	if (ret->kind == ARCHIVE_END)
		return end_check(reader, err);
	archive_sum_add(&reader->sum, buffer->bytes, buffer->len);
	switch (ret->kind) {
	case ARCHIVE_DATABASE: return name_take(reader, ret->key, err);
	case ARCHIVE_ENTRY:
	case ARCHIVE_DELETED:
		if (!*reader->name || !ret->key.len || ret->key.len > CELL_STORE_KEY_MAX)
			return damaged(err);
		return 0;
	case ARCHIVE_SEALED:
		if (!*reader->name || ret->value.len != ARCHIVE_SEALED_LEN)
			return damaged(err);
		return 0;
	case ARCHIVE_KEYS:
	case ARCHIVE_ANEW:
		if (!*reader->name)
			return damaged(err);
		return 0;
	default: return damaged(err);
	}
}
