/* What libcell, cellcore and the cell `http` all know of it. */
#pragma once

#define HTTP_CELL "http"

/* The numbers of the options in proto/http_marks.proto, and of google.api.http. */
enum {
	MARK_ROUTE = 211020,
	MARK_RPC,
	MARK_CACHE,
	MARK_STYLE = 211025,
	MARK_SERVICE_RPC,
	MARK_SERVICE_ROUTES,
	MARK_FILES,
	MARK_MEMBER = 211030,
	MARK_GOOGLE = 72295728
};
