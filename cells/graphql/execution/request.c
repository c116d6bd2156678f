/* Prepares requests, and caches all that does not depend on their variables. */
#include "request.h"

#include "../language/limit.h"
#include "input.h"

#include <cell/internal/array.h>
#include <cell/internal/hash.h>
#include <cell/internal/list.h>
#include <errno.h>

/* A larger document is not kept, as it would push out many others. */
#define PREPARED_MAX_BYTES (GQL_CACHE_MAX_BYTES / 8)

/* One operation of a valid document. */
struct gql_prepared {
	struct hash_link link;
	struct list by_use;
	unsigned n_refs;
	struct cell_arena arena;

	const char *text, *name; /* the name is "" if the client gave none */
	size_t len;
	struct gql_document *document;
	const struct gql_operation *operation;
	const struct gql_plan *plan;
};

struct gql_cache {
	const struct gql_schema *schema;
	struct hash by_text;
	struct list by_use; /* the oldest first */
	size_t size_bytes;
};

/* ---- one document ---- */

static void prepared_unref(struct gql_prepared *prepared)
{
	if (--prepared->n_refs)
		return;
	cell_arena_deinit(&prepared->arena);
	free(prepared);
}

static int operation_choose(struct gql_prepared *prepared, const char *name,
			    struct gql_errors *errors)
{
	const struct gql_operation *operation = prepared->document->operations;
	const struct gql_location nowhere = { 0 };

	if (!*name && prepared->document->n_operations > 1)
		return gql_errors_add(
			errors, nowhere,
			"the document has several operations; choose one with operationName");
	while (*name && operation && strcmp(operation->name ?: "", name) != 0)
		operation = operation->next;
	if (!operation)
		return gql_errors_add(errors, nowhere, "the document has no operation '%s'",
				      name);
	prepared->operation = operation;
	prepared->name = *name ? operation->name : "";
	return 0;
}

static int prepared_fill(struct gql_prepared *prepared, const struct gql_schema *schema,
			 const struct gql_params *params, struct gql_errors *errors)
{
	struct cell_arena *arena = &prepared->arena;
	int r = gql_parse(arena, params->query, params->query_len, &prepared->document,
			  errors);

	if (r < 0)
		return r;
	r = gql_validate(arena, schema, prepared->document, errors);
	if (r < 0)
		return r;
	r = operation_choose(prepared, params->operation_name ?: "", errors);
	if (r < 0)
		return r;
	prepared->len = params->query_len;
	prepared->text = arena_copy(arena, params->query, params->query_len);
	prepared->plan =
		gql_plan_make(arena, schema, prepared->document, prepared->operation, NULL);
	return prepared->text && prepared->plan ? 0 : -ENOMEM;
}

/* ---- the cache ---- */

struct gql_cache *gql_cache_new(const struct gql_api *api)
{
	struct gql_cache *cache = calloc(1, sizeof *cache);

	if (!cache)
		return NULL;
	cache->schema = gql_api_schema(api);
	list_init(&cache->by_use);
	return cache;
}

static void cache_shrink(struct gql_cache *cache, size_t max_bytes)
{
	struct gql_prepared *prepared;

	list_walk(prepared, &cache->by_use, struct gql_prepared, by_use) {
		if (cache->size_bytes <= max_bytes)
			return;
		cache->size_bytes -= prepared->arena.held_bytes;
		hash_remove(&cache->by_text, &prepared->link);
		list_unlink(&prepared->by_use);
		prepared_unref(prepared);
	}
}

void gql_cache_free(struct gql_cache *cache)
{
	if (!cache)
		return;
	cache_shrink(cache, 0);
	hash_deinit(&cache->by_text);
	free(cache);
}

static struct gql_prepared *cache_find(struct gql_cache *cache,
				       const struct gql_params *params, uint64_t hash)
{
	for (struct hash_link *link = hash_first(&cache->by_text, hash); link;
	     link = hash_next(link)) {
		struct gql_prepared *prepared = list_entry(link, struct gql_prepared, link);

		if (prepared->len == params->query_len &&
		    strcmp(prepared->name, params->operation_name ?: "") == 0 &&
		    memcmp(prepared->text, params->query, prepared->len) == 0)
			return prepared;
	}
	return NULL;
}

static void cache_keep(struct gql_cache *cache, struct gql_prepared *prepared, uint64_t hash)
{
	cell_arena_trim(&prepared->arena);
	if (prepared->arena.held_bytes > PREPARED_MAX_BYTES ||
	    hash_add(&cache->by_text, &prepared->link, hash) < 0)
		return;
	cache_shrink(cache, GQL_CACHE_MAX_BYTES - prepared->arena.held_bytes);
	prepared->n_refs++;
	list_append(&cache->by_use, &prepared->by_use);
	cache->size_bytes += prepared->arena.held_bytes;
}

/* ---- requests ---- */

static int request_prepare(struct gql_request *request, struct gql_cache *cache,
			   const struct gql_params *params, struct gql_errors *errors)
{
	const uint64_t hash = hash_bytes((uintptr_t)cache, params->query, params->query_len);
	int r;

	request->prepared = cache_find(cache, params, hash);
	if (request->prepared) {
		request->prepared->n_refs++;
		list_move(&cache->by_use, &request->prepared->by_use);
		return 0;
	}
	request->prepared = calloc(1, sizeof *request->prepared);
	if (!request->prepared)
		return -ENOMEM;
	request->prepared->n_refs = 1;
	r = prepared_fill(request->prepared, cache->schema, params, errors);
	if (r == 0)
		cache_keep(cache, request->prepared, hash);
	return r;
}

static int variables_apply(struct gql_request *request, const json_t *given,
			   struct gql_errors *errors)
{
	const struct gql_prepared *prepared = request->prepared;
	int r = gql_variables_coerce(prepared->operation, given, &request->variables, errors);

	if (r < 0)
		return r;
	request->plan = prepared->plan;
	if (request->plan->uses_variables)
		request->plan =
			gql_plan_make(errors->arena, request->schema, prepared->document,
				      prepared->operation, request->variables);
	if (!request->plan)
		return -ENOMEM;
	if (!request->plan->is_too_large)
		return 0;
	(void)gql_errors_add(
		errors, prepared->operation->location,
		"The number of selections for all possible types passes the limit of %d.",
		GQL_SELECTIONS_MAX);
	return CELL_RESOURCE_EXHAUSTED;
}

int gql_request_new(struct gql_request **ret_request, struct gql_cache *cache,
		    const struct gql_params *params, struct gql_errors *errors)
{
	struct gql_request *request = cell_arena_alloc(errors->arena, sizeof *request);
	int r;

	if (!request)
		return -ENOMEM;
	*request = (struct gql_request){ .schema = cache->schema };
	r = request_prepare(request, cache, params, errors)
		    ?: variables_apply(request, params->variables, errors);
	if (r < 0) {
		gql_request_free(request);
		return r;
	}
	*ret_request = request;
	return 0;
}

void gql_request_free(struct gql_request *request)
{
	if (!request || !request->prepared)
		return;
	json_decref(request->variables);
	prepared_unref(request->prepared);
}

enum gql_operation_kind gql_request_kind(const struct gql_request *request)
{
	return request->prepared->operation->kind;
}
