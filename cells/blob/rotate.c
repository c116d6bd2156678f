/* New keys for the signed addresses of all buckets. */
#include "names.h"

#include <sodium.h>

struct rotation {
	const struct rows *rows;
	const char *name;
};

static int secret_replace(struct cell_call *call, void *userdata)
{
	const struct rotation *it = userdata;
	uint8_t secret[BUCKET_SECRET_BYTES];
	struct blob_bucket bucket;
	int err = bucket_read(call, it->rows, it->name, &bucket);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	randombytes_buf(secret, sizeof secret);
	bucket.secret = secret;
	bucket.n_secret = sizeof secret;
	return bucket_put(call, it->rows, &bucket);
}

static int page_rotate(struct cell_call *call, const struct page *page, void *)
{
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++)
		err = cell_atomically(call, secret_replace,
				      &(struct rotation){ .rows = &page->rows,
							  .name = page->at[i].bucket });
	return err;
}

int buckets_rotate(struct blob *blob, struct cell_call *call)
{
	return names_walk_all(blob, call, ROW_BUCKET, page_rotate, NULL);
}
