/*
 * Asks the cell blob for the object at an address. Requests for one address share a call, but
 * only one that began after they arrived. So none misses a change, as it could with a cache.
 */
#pragma once

#include <cell/call.h>
#include <cell/internal/hash.h>

struct blob_download;
struct blob_open_request;

/* As blob_web_open(), but `with_data` may be that of another request. LOOKUPS starts zeroed.
 */
int lookup_open(struct hash *lookups, struct cell_call *call,
		const struct blob_open_request *request, struct blob_download *ret_download);
