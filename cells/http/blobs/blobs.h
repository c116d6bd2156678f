/* Signed addresses of objects: blob-addresses(7). The cell blob checks them; we have no key.
 */
#pragma once

#include "loans.h"

struct exchange;

/* It starts zeroed. */
struct blobs {
	struct hash lookups;
	struct loans loans;
};

void blobs_deinit(struct blobs *blobs);

/* Answer a request for such an address. False if its path is another. */
bool blobs_serve(struct cell_call *call, struct exchange *exchange, struct blobs *blobs);

/* These answer only if they succeed. CELL_ABORTED: the object was replaced meanwhile. */
int blobs_download(struct cell_call *call, struct exchange *exchange, const char *url,
		   struct blobs *blobs);
int blobs_upload(struct cell_call *call, struct exchange *exchange, const char *url);
