/* Signed addresses, and the variants of images. The cell has the key. */
#include "target.h"

#include "blob_web.cell.h"

#include <cell/extend.h>
#include <cell/origin.h>
#include <string.h>

static int sign(struct cell_call *call, const struct cell_blob_bucket *bucket,
		const char *name, struct blob_permit permit,
		const struct cell_blob_url_options *options, const char **ret_url)
{
	struct blob_sign_request request = { .permit = &permit };
	struct blob_address address;
	struct cell_error why;
	struct target target;
	int err = cell_blob_target(call, bucket, name, &target);

	if (err)
		return err;
	permit.key = &target.key;
	if (options) {
		request.expires_s = options->expires_s;
		permit.save_as = options->save_as;
		permit.type = options->type;
		permit.max_bytes = options->max_bytes;
		permit.sha256 = options->sha256;
		permit.only_new = options->only_new;
	}
	/* A visitor may have chosen it, and sees only the program's own errors. */
	if (cell_blob_save_as_check(permit.save_as, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	err = blob_web_sign(target.call, &request, &address);
	if (!err)
		*ret_url = address.url;
	return err;
}

int cell_blob_url(struct cell_call *call, const struct cell_blob_bucket *bucket,
		  const char *name, const struct cell_blob_url_options *options,
		  const char **ret_url)
{
	return sign(call, bucket, name, (struct blob_permit){ 0 }, options, ret_url);
}

int cell_blob_upload_url(struct cell_call *call, const struct cell_blob_bucket *bucket,
			 const char *name, const struct cell_blob_url_options *options,
			 const char **ret_url)
{
	return sign(call, bucket, name, (struct blob_permit){ .is_upload = true }, options,
		    ret_url);
}

int cell_blob_variant_url(struct cell_call *call, const struct cell_blob_variant *variant,
			  const char *name, const struct cell_blob_url_options *options,
			  const char **ret_url)
{
	const struct blob_permit permit = { .variant = variant->name,
					    .recipe = variant->recipe };

	return sign(call, variant->bucket, name, permit, options, ret_url);
}

/* Fill DATA with the bytes of OBJECT. */
static int download(struct cell_call *call, const char *url, const struct blob_object *object,
		    uint8_t *data)
{
	const struct blob_download_range range = { .url = url, .sha256 = object->sha256 };
	struct blob_web_read_cursor cursor = blob_web_read(call, &range);
	uint64_t left_bytes = object->size_bytes;
	const struct blob_chunk *chunk;
	int err;

	while ((chunk = blob_web_read_next(&cursor)) && chunk->n_data <= left_bytes) {
		if (chunk->n_data)
			data = mempcpy(data, chunk->data, chunk->n_data);
		left_bytes -= chunk->n_data;
	}
	err = blob_web_read_end(&cursor);
	if (!err && left_bytes)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
				      "the variant is not whole");
	return err;
}

int cell_blob_variant_get(struct cell_call *call, const struct cell_blob_variant *variant,
			  const char *name, struct cell_blob *ret_object)
{
	struct blob_open_request address = { 0 };
	struct blob_download found;
	uint8_t *data;
	int err = cell_blob_variant_url(call, variant, name, NULL, &address.url);

	if (err)
		return err;
	call = cell_to_default(call);
	err = blob_web_open(call, &address, &found);
	if (err)
		return err;
	data = cell_arena_calloc(cell_arena(call), found.object->size_bytes + 1, 1);
	if (!data)
		return cell_refuse(call, -ENOMEM, "no memory for a variant");
	err = download(call, address.url, found.object, data);
	if (err)
		return err;
	*ret_object = object_export(found.object);
	ret_object->data = data;
	return 0;
}
