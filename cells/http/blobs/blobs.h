/* Signed addresses of objects: blob-addresses(7). The cell blob checks them; we have no key.
 */
#pragma once

#include "loans.h"

struct exchange;

/* Answer a request for such an address. False if its path is another. */
bool blobs_serve(struct cell_call *call, struct exchange *exchange, struct loans *loans);

/* These answer only if they succeed. CELL_ABORTED: the object was replaced meanwhile. */
int blobs_download(struct cell_call *call, struct exchange *exchange, const char *url,
		   struct loans *loans);
int blobs_upload(struct cell_call *call, struct exchange *exchange, const char *url);
