#include "bucket.h"

#include <blob.cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <sys/param.h>

#define BUCKET     "rented"
#define PART_BYTES ((size_t)256 << 10)

int bucket_declare(struct cell_call *call)
{
	return blob_declare(call, &(struct blob_bucket){ .name = BUCKET });
}

int bucket_put(struct cell_call *call, const char *name, struct cell_bytes bytes)
{
	const struct blob_key key = { .bucket = BUCKET, .name = name };
	struct blob_part part = { .upload = &(struct blob_upload){ .key = &key } };
	struct blob_put_stream put = blob_put_open(call);
	struct blob_object object;

	for (size_t at = 0; blob_put_send(&put, &part) == 0 && !part.is_last;
	     at += part.n_data)
		part = (struct blob_part){ .data = bytes.at + at,
					   .n_data = MIN(PART_BYTES, bytes.len - at),
					   .is_last = bytes.len - at <= PART_BYTES };
	return blob_put_close(&put, &object);
}

int bucket_get(struct cell_call *call, const char *name, struct cell_bytes *ret_bytes)
{
	const struct blob_key key = { .bucket = BUCKET, .name = name };
	struct blob_get_cursor chunks = blob_get(call, &(struct blob_range){ .key = &key });
	struct strbuf all = strbuf_new(cell_arena(call));
	int err;

	for (const struct blob_chunk *chunk; (chunk = blob_get_next(&chunks));)
		if (chunk->n_data)
			strbuf_add(&all, (const char *)chunk->data, chunk->n_data);
	err = blob_get_end(&chunks);
	if (err)
		return err;
	if (all.failed)
		return no_memory(cell_error_slot(call), "an object");
	*ret_bytes = (struct cell_bytes){ .at = (const uint8_t *)all.text, .len = all.len };
	return 0;
}

int bucket_delete(struct cell_call *call, const char *name)
{
	const int err =
		blob_delete(call, &(struct blob_key){ .bucket = BUCKET, .name = name });

	return err == CELL_NOT_FOUND ? 0 : err;
}
