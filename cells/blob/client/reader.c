/* Reads an object's bytes from the cell. A read goes on where it was if the cell restarts. */
#include "target.h"

#include <cell/origin.h>
#include <string.h>

/* Without a byte in between. */
#define TRIES_MAX 3
#define PAUSE_MS  200
/* A large upload must not make the program run out of memory. */
#define GET_MAX_BYTES ((uint64_t)64 << 20)

struct cell_blob_reader {
	struct target target;
	struct cell_blob object;
	struct blob_range rest;
	struct blob_get_cursor get; /* no stream: none is open */
};

int cell_blob_open(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const char *name, uint64_t offset, uint64_t length,
		   struct cell_blob_reader **ret_reader)
{
	struct cell_blob_reader *reader =
		cell_arena_calloc(cell_arena(call), 1, sizeof *reader);
	struct blob_object object;
	int err;

	if (!reader)
		return cell_refuse(call, -ENOMEM, "no memory to read an object");
	err = cell_blob_target(call, bucket, name, &reader->target);
	if (err)
		return err;
	err = cell_blob_target_find(&reader->target, &object);
	if (err)
		return err;
	err = range_fit(call, object.size_bytes, offset, &length);
	if (err)
		return err;
	reader->object = object_export(&object);
	reader->rest = (struct blob_range){ .key = &reader->target.key,
					    .offset = offset,
					    .length = length,
					    .sha256 = object.sha256,
					    .content = object.content };
	*ret_reader = reader;
	return 0;
}

const struct cell_blob *cell_blob_of(const struct cell_blob_reader *reader)
{
	return &reader->object;
}

static int stream_end(struct cell_blob_reader *reader)
{
	int err = 0;

	if (reader->get.stream)
		err = blob_get_end(&reader->get);
	reader->get.stream = NULL;
	return err;
}

void cell_blob_close(struct cell_blob_reader *reader)
{
	(void)stream_end(reader);
	reader->rest.length = 0;
}

static int chunk_read(struct cell_blob_reader *reader, struct cell_bytes *ret_bytes)
{
	const struct blob_chunk *chunk;

	if (!reader->get.stream)
		reader->get = blob_get(reader->target.call, &reader->rest);
	do
		chunk = blob_get_next(&reader->get);
	while (chunk && !chunk->n_data);
	if (!chunk || chunk->n_data > reader->rest.length) {
		int err = stream_end(reader);

		if (err)
			return err;
		return cell_refuse_as(reader->target.call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
				      "the object has another size than its row says");
	}
	reader->rest.offset += chunk->n_data;
	reader->rest.length -= chunk->n_data;
	*ret_bytes = (struct cell_bytes){ .at = chunk->data, .len = chunk->n_data };
	return 0;
}

int cell_blob_read(struct cell_blob_reader *reader, struct cell_bytes *ret_bytes)
{
	if (!reader->rest.length) {
		/* Wait for the stream's end, so that the call does not count as cancelled. */
		if (reader->get.stream)
			(void)blob_get_next(&reader->get);
		cell_blob_close(reader);
		*ret_bytes = (struct cell_bytes){ 0 };
		return 0;
	}
	for (unsigned tries = 1;; tries++) {
		int err = chunk_read(reader, ret_bytes);

		if (err != CELL_UNAVAILABLE || tries == TRIES_MAX)
			return err;
		err = cell_sleep_ms(reader->target.call, PAUSE_MS);
		if (err)
			return err;
	}
}

int cell_blob_get(struct cell_call *call, const struct cell_blob_bucket *bucket,
		  const char *name, struct cell_blob *ret_object)
{
	struct cell_blob_reader *reader = NULL;
	struct cell_bytes bytes = { 0 };
	uint8_t *data = NULL, *end;
	int err = cell_blob_open(call, bucket, name, 0, 0, &reader);

	if (err)
		return err;
	if (reader->object.size <= GET_MAX_BYTES)
		data = cell_arena_alloc(cell_arena(call), reader->object.size + 1);
	if (!data)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				      "an object of %" PRIu64
				      " bytes is too large for memory; "
				      "read it with %s_open()",
				      reader->object.size, bucket->name);
	end = data;
	while ((err = cell_blob_read(reader, &bytes)) == 0 && bytes.len)
		end = mempcpy(end, bytes.at, bytes.len);
	if (err)
		return err;
	*end = '\0';
	*ret_object = reader->object;
	ret_object->data = data;
	return 0;
}
