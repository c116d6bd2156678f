/* libcell, cellcore and the cell `http` share these names and numbers. */
#pragma once

#include <stddef.h>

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

/* Those of proto/graphql_marks.proto. */
enum { MARK_QUERY = 211032, MARK_MUTATION, MARK_SUBSCRIPTION, MARK_FIELD };

static inline const char *resolver_word(unsigned mark)
{
	static const char *const words[] = { "query", "mutation", "subscription", "field" };

	return words[mark - MARK_QUERY];
}

/*
 * Call FN, unless it is NULL, with the full name of each served method that `http` may call.
 * Those are the marked ones, and all of the package cell.http.v1. Returns their number,
 * plus that of the marked folders. Pure.
 * *ret_n_private counts those that have google.api.http, and no mark that makes it public.
 */
struct ops_schema_report;
size_t http_marks_scan(const struct ops_schema_report *report,
		       void (*fn)(void *userdata, const char *method), void *userdata,
		       size_t *ret_n_private);

/* Call FN with the full name of each field resolver that also has a route or rpc. Pure. */
void http_marks_routed_fields(const struct ops_schema_report *report,
			      void (*fn)(void *userdata, const char *method), void *userdata);

/* Call FN with the `dir` of each marked folder, which has no NUL. Pure. */
void http_marks_folders(const struct ops_schema_report *report,
			void (*fn)(void *userdata, const char *dir, size_t len),
			void *userdata);
