#include "permit.h"

#include "../layout.h"
#include "../names.h"
#include "../object.h"
#include "../peers.h"
#include "address.h"
#include "variant_file.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <string.h>
#include <sys/param.h>

#define PEER_CHECK_MS 1000
#define PEER_PAUSE_NS UINT64_C(10000000000)

static int64_t now_s(void)
{
	return cell_time_now() / 1000000;
}

static struct cell_bytes secret_of(const struct blob_bucket *bucket)
{
	return (struct cell_bytes){ .at = bucket->secret, .len = bucket->n_secret };
}

static bool is_sha256(const char *text)
{
	return strspn(text, "0123456789abcdef") == SHA256_LEN && !text[SHA256_LEN];
}

/* The rule that PERMIT breaks, or NULL. */
static const char *permit_fault(const struct blob_permit *permit)
{
	if (permit->is_upload && (*permit->save_as || *permit->recipe))
		return "save_as and variants are only for downloads";
	if (!permit->is_upload &&
	    (*permit->type || *permit->sha256 || permit->max_bytes || permit->only_new))
		return "type, max_bytes, sha256 and only_new are only for uploads";
	if (*permit->sha256 && !is_sha256(permit->sha256))
		return "sha256 must be 64 hexadecimal digits in lower case";
	if (*permit->type && (!strchr(permit->type, '/') || *permit->type == '*' ||
			      strpbrk(permit->type, ", ;")))
		return "type must be one media type, such as image/png or image/*";
	if (*permit->recipe && !variant_recipe_is_valid(permit->recipe))
		return "the recipe is not one of image::variant";
	return NULL;
}

static int form_check(struct cell_call *call, const struct blob_permit *permit)
{
	const char *fault = permit_fault(permit);

	if (fault)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", fault);
	if (cell_blob_save_as_check(permit->save_as, cell_error_slot(call)) < 0)
		return CELL_INVALID_ARGUMENT;
	return cell_blob_key_check(permit->key, cell_error_slot(call));
}

/* An address may reach any server, and an earlier release refuses a sealed permit. */
static bool may_seal(struct blob *blob, struct cell_call *call)
{
	bool has_old_peer = false;
	struct peers peers;

	if (cell_now_ns() < blob->web.next_check_at_ns || peers_list(blob, call, &peers) < 0)
		return !blob->web.has_old_peer;
	for (size_t i = 0; !has_old_peer && i < peers.n; i++)
		if (peers.at[i].is_up)
			has_old_peer =
				blob_peer_check_sealed_permits(
					peer_call(call, peers.at[i].node, PEER_CHECK_MS)) ==
				CELL_UNIMPLEMENTED;
	blob->web.has_old_peer = has_old_peer;
	blob->web.next_check_at_ns = cell_now_ns() + PEER_PAUSE_NS;
	return !has_old_peer;
}

int permit_sign(struct cell_call *call, void *blob, const struct blob_sign_request *in,
		struct blob_address *out)
{
	struct blob_permit permit;
	struct blob_bucket bucket;
	struct blob_key key;
	int r;

	if (!in->permit)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the permit is missing");
	permit = *in->permit;
	r = access_check(blob, call, permit.key,
			 permit.is_upload ? ACCESS_WRITE : ACCESS_READ, &key);
	if (r < 0)
		return r;
	permit.key = &key;
	permit.until_s = address_until_s(now_s(), in->expires_s);
	r = form_check(call, &permit) ?: bucket_find(blob, call, &key, &bucket);
	if (r < 0)
		return r;
	permit.hides_name = bucket.seals_names;
	permit.n_sealed = 0;
	if (permit.hides_name && may_seal(blob, call))
		out->url = address_seal(cell_arena(call), &permit, secret_of(&bucket));
	else
		out->url = address_sign(cell_arena(call), &permit, secret_of(&bucket));
	if (!out->url)
		return no_memory(cell_error_slot(call), "an address");
	return 0;
}

static int invalid(struct cell_call *call)
{
	return cell_refuse(call, CELL_PERMISSION_DENIED, "the address is not valid");
}

/* All checks that need no secret. */
static int address_take(struct cell_call *call, const char *url, bool is_upload,
			struct address *address)
{
	if (!address_parse(cell_arena(call), url, address) ||
	    form_check(call, &address->permit) < 0)
		return invalid(call);
	if (now_s() > address->permit.until_s)
		return cell_refuse(call, CELL_PERMISSION_DENIED, "the address has expired");
	if (address->permit.is_upload != is_upload)
		return cell_refuse(call, CELL_PERMISSION_DENIED, "the address allows only %s",
				   is_upload ? "GET and HEAD" : "PUT");
	return 0;
}

static int signature_check(struct blob *blob, struct cell_call *call,
			   const struct address *address, struct blob_bucket *bucket)
{
	int r = bucket_find(blob, call, address->permit.key, bucket);

	if (r < 0 && r != CELL_NOT_FOUND)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "finding the bucket");
	if (r < 0 || !address_is_signed(address, secret_of(bucket)))
		return invalid(call);
	return 0;
}

/* As address_take(), and ADDRESS has its real permit. */
static int address_open(struct blob *blob, struct cell_call *call, const char *url,
			bool is_upload, struct address *address)
{
	struct blob_bucket bucket;
	int r = address_take(call, url, is_upload, address);

	if (r || !address->is_sealed)
		return r;
	r = signature_check(blob, call, address, &bucket);
	if (r)
		return r;
	if (!address_unseal(cell_arena(call), address, secret_of(&bucket)))
		return invalid(call);
	return 0;
}

int permit_for_upload(struct blob *blob, struct cell_call *call, const char *url,
		      struct blob_permit *ret_permit)
{
	struct blob_bucket bucket;
	struct address address;
	int r = address_open(blob, call, url, true, &address);

	if (r < 0)
		return r;
	r = signature_check(blob, call, &address, &bucket);
	if (r)
		return r;
	*ret_permit = address.permit;
	ret_permit->max_bytes =
		MIN(address.permit.max_bytes ?: UINT64_MAX, bucket.max_bytes ?: UINT64_MAX);
	return 0;
}

int permit_for_download(struct blob *blob, struct cell_call *call, const char *url,
			struct blob_permit *ret_permit, struct blob_object *ret_object)
{
	struct blob_name_request request = { .action = BLOB_ACTION_FIND };
	struct blob_name_reply found;
	struct blob_bucket bucket;
	struct address address;
	int r = address_open(blob, call, url, false, &address);

	if (r)
		return r;
	/* One request gives both the secret and the object. */
	request.key = address.permit.key;
	r = names_ask(blob, call, &request, &found);
	if (r == CELL_NOT_FOUND) {
		r = signature_check(blob, call, &address, &bucket);
		if (r < 0)
			return r;
		return cell_refuse(call, CELL_NOT_FOUND, "there is no such object");
	}
	if (r < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "finding the object");
	if (!address_is_signed(&address, secret_of(found.bucket)))
		return invalid(call);
	/* A program writes its own rows. These texts go into a path and a header. */
	if (!found.object || !found.object->content ||
	    !id_is_valid(found.object->content->id) || !is_sha256(found.object->sha256))
		return cell_refuse(call, CELL_DATA_LOSS, "the object's row is damaged");
	*ret_permit = address.permit;
	*ret_object = *found.object;
	return 0;
}
