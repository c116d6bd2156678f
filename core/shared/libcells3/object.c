/* The small requests: sizes, lists and deletions. */
#include "request.h"

#include "secret.cell.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>

#define PAGES_MAX 1000

int s3_key_fetch(struct cell_call *call, const char *name, struct s3_key *ret)
{
	struct secret_value secret;
	int err = secret_get(call, &(struct secret_name){ name }, &secret);

	if (err == CELL_NOT_FOUND || err == CELL_PERMISSION_DENIED) {
		const struct cell_error why = *cell_error(call);

		return cell_refuse(call, CELL_FAILED_PRECONDITION, "the key for S3: %s",
				   why.text);
	}
	if (err)
		return err;
	if (!s3_key_parse(ret,
			  (struct cell_bytes){ .len = secret.n_value, .at = secret.value },
			  cell_arena(call)))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the key for S3 must look like ID:SECRET; correct it with: cell secret set %s",
			name);
	ret->origin = cell_arena_printf(cell_arena(call), "it with: cell secret set %s", name)
			      ?: "it";
	return 0;
}

/* A reply to HEAD would not say why it fails. */
int s3_size(struct cell_call *call, const struct s3 *s3, const char *name,
	    uint64_t *ret_bytes)
{
	const struct s3_request request = { .method = "GET",
					    .name = name,
					    .range = "bytes=0-0" };
	struct s3_reply reply;
	uint64_t offset;
	int err = s3_send(call, s3, &request, NULL, &reply);

	if (reply.http.status == 416) {
		*ret_bytes = 0;
		return 0;
	}
	if (err)
		return err;
	if (!s3_reply_range(&reply.http, &offset, ret_bytes))
		return s3_reply_lacks(call, s3, "range");
	return 0;
}

int s3_remove(struct cell_call *call, const struct s3 *s3, const char *name)
{
	const struct s3_request request = { .method = "DELETE", .name = name };
	struct s3_reply reply;
	int err = s3_send(call, s3, &request, NULL, &reply);

	return err == CELL_NOT_FOUND ? 0 : err;
}

/* A bucket whose versioning is "Suspended" still has its versions. */
int s3_has_versions(struct cell_call *call, const struct s3 *s3, bool *ret_has)
{
	const struct s3_request request = { .method = "GET",
					    .query = { { "versioning", "" } } };
	struct s3_reply reply;
	const char *status;
	int err = s3_send(call, s3, &request, "VersioningConfiguration", &reply);

	/* The server has no versioning at all. */
	if (reply.http.status == 501) {
		*ret_has = false;
		return 0;
	}
	if (err)
		return err;
	status = xml_text(reply.xml, "Status");
	*ret_has = strcmp(status, "Enabled") == 0 || strcmp(status, "Suspended") == 0;
	return 0;
}

struct listing {
	const char *prefix; /* with the location's path */
	size_t path_len;
	const char *token; /* of the next page, or NULL */
	const char **names;
	size_t n;
};

static int page_read(struct cell_call *call, const struct s3 *s3, struct listing *listing)
{
	const struct s3_request request = {
		.method = "GET",
		.query = { { "list-type", "2" },
			   { "prefix", listing->prefix },
			   { "continuation-token", listing->token } },
	};
	struct s3_reply reply;
	int err = s3_send(call, s3, &request, "ListBucketResult", &reply);

	if (err)
		return err;
	for (const struct xml_element *entry = reply.xml->first; !err && entry;
	     entry = entry->next) {
		const char *name = xml_text(entry, "Key");

		if (*name && starts_with(name, listing->prefix))
			err = cell_append(call, listing->n, listing->names,
					  name + listing->path_len);
	}
	listing->token = NULL;
	if (strcmp(xml_text(reply.xml, "IsTruncated"), "true") == 0)
		listing->token = xml_text(reply.xml, "NextContinuationToken");
	return err;
}

int s3_list(struct cell_call *call, const struct s3 *s3, const char *prefix,
	    const char ***ret_names, size_t *ret_n)
{
	struct listing listing = { .prefix = s3_full_name(&s3->location, prefix,
							  cell_arena(call)) };
	unsigned n_pages = 0;

	if (!listing.prefix)
		return no_memory(cell_error_slot(call), "a name");
	listing.path_len = strlen(listing.prefix) - strlen(prefix);
	do {
		int err = page_read(call, s3, &listing);

		if (err)
			return err;
		if (listing.token && (!*listing.token || ++n_pages == PAGES_MAX))
			return s3_reply_lacks(call, s3, "end of the list");
	} while (listing.token);
	strings_sort(listing.names, listing.n);
	*ret_names = listing.names;
	*ret_n = listing.n;
	return 0;
}
