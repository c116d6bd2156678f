/* Gives out signed addresses, and checks them. The key is the secret of their bucket. */
#pragma once

#include "../content.h"
#include "blob_web.cell.h"

/* The handler of Web.Sign. */
int permit_sign(struct cell_call *call, void *blob, const struct blob_sign_request *in,
		struct blob_address *out);

/*
 * The permit of URL. An upload's `max_bytes` is never 0, and at most that of the bucket. Both
 * wait. CELL_PERMISSION_DENIED says nothing about the bucket or the object.
 */
int permit_for_upload(struct blob *blob, struct cell_call *call, const char *url,
		      struct blob_permit *ret_permit);
int permit_for_download(struct blob *blob, struct cell_call *call, const char *url,
			struct blob_permit *ret_permit, struct blob_object *ret_object);
