/* Gives out signed addresses to anybody. */
#include <cell/blob.h>
#include <cell/cell.h>

[[blob::bucket("files", max = "3G")]];

struct [[cell::service("links")]] links {
	int unused;
};

struct [[cell::message]] request {
	const char *name;
	uint32_t expires;
	const char *as;
	const char *type;
	uint64_t max;
	const char *sha256;
	bool upload;
	bool fresh;
};

struct [[cell::message]] link {
	const char *url;
};

[[cell::handler, http::get("/link", public = true)]]
static int sign(struct cell_call *call, const struct request *in, struct link *out)
{
	const struct cell_blob_url_options options = { .expires_s = in->expires,
						       .save_as = in->as,
						       .type = in->type,
						       .only_new = in->fresh,
						       .max_bytes = in->max,
						       .sha256 = in->sha256 };

	if (in->upload)
		return files_upload_url(call, in->name, &options, &out->url);
	return files_url(call, in->name, &options, &out->url);
}
