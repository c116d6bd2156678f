/* The plans that a program has made. A type without personal members costs one lookup. */
#include "message_plan.h"

#include "../libcell/call/server.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/hash.h>
#include <cell/internal/memory.h>

struct cache {
	struct hash entries;
	struct cell_arena arena;
};

struct entry {
	struct hash_link link;
	const struct cell_personal_plan *plan;
};

static void cache_end(void *state)
{
	struct cache *cache = state;

	hash_deinit(&cache->entries);
	cell_arena_deinit(&cache->arena);
}

static const struct cell_slot cache_slot = { .size = sizeof(struct cache),
					     .is_shared = true,
					     .on_end = cache_end };

/* No two addresses get the same. */
static uint64_t hash_of(const void *key)
{
	return (uintptr_t)key ^ (uintptr_t)key >> 5;
}

static bool cache_find(const struct cell_call *call, const void *key,
		       const struct cell_personal_plan **ret_plan)
{
	const struct cache *cache = cell_slot_find(call, &cache_slot);
	const struct hash_link *link =
		cache ? hash_first(&cache->entries, hash_of(key)) : NULL;

	if (link)
		*ret_plan = cell_container_of(link, const struct entry, link)->plan;
	return link;
}

/* ARENA keeps nothing unless there is a plan. */
static int plan_try(struct cell_call *call, const struct plan_request *request,
		    struct cell_arena *arena, const struct cell_personal_plan **ret_plan)
{
	const struct cell_arena_mark mark = cell_arena_mark(arena);
	const int r = personal_plan_make(request, arena, ret_plan, cell_error_slot(call));

	if (r != 0 || !*ret_plan)
		cell_arena_rewind(arena, mark);
	return r;
}

/* Few plans need the program's name, and that may cost a question to cellcore. */
static int plan_make(struct cell_call *call, struct plan_request request,
		     struct cell_arena *arena, const struct cell_personal_plan **ret_plan)
{
	const int r = plan_try(call, &request, arena, ret_plan);

	if (r != PLAN_NEEDS_STORE)
		return r;
	request.store = cell_own_name(call);
	return plan_try(call, &request, arena, ret_plan);
}

static int cache_add(struct cell_call *call, const void *key, struct plan_request request,
		     const struct cell_personal_plan **ret_plan)
{
	struct cache *cache = cell_slot_get(call, &cache_slot);
	struct entry *entry;
	int err;

	if (!cache)
		return cell_error(call)->code;
	err = plan_make(call, request, &cache->arena, ret_plan);
	if (err)
		return err;
	entry = cell_arena_alloc(&cache->arena, sizeof *entry);
	if (!entry || hash_add(&cache->entries, &entry->link, hash_of(key)) < 0)
		return no_memory(cell_error_slot(call), "the marks of a message");
	entry->plan = *ret_plan;
	return 0;
}

int cell_personal_plan_linked(struct cell_call *call, const struct cell_message_type *type,
			      const struct cell_linked *const *begin,
			      const struct cell_linked *const *end,
			      const struct cell_personal_plan **ret_plan)
{
	*ret_plan = NULL;
	if (!type || !type->schema || cache_find(call, type, ret_plan))
		return 0;
	return cache_add(call, type,
			 (struct plan_request){ .type = type, .begin = begin, .end = end },
			 ret_plan);
}

int personal_plan_for_store(struct cell_call *call, struct cell_bytes set, const char *name,
			    const char *store, struct cell_arena *arena,
			    const struct cell_personal_plan **ret_plan)
{
	const struct plan_request request = { .set = descriptor_of(set.at, set.len),
					      .name = name,
					      .store = store };

	return plan_make(call, request, arena, ret_plan);
}

int cell_personal_plan_described(struct cell_call *call, struct cell_bytes set,
				 const char *name, struct cell_arena *arena,
				 const struct cell_personal_plan **ret_plan)
{
	return personal_plan_for_store(call, set, name, NULL, arena, ret_plan);
}

int personal_plan_cached(struct cell_call *call, const void *key, struct cell_bytes set,
			 const char *name, const struct cell_personal_plan **ret_plan)
{
	const struct plan_request request = { .set = descriptor_of(set.at, set.len),
					      .name = name };

	if (cache_find(call, key, ret_plan))
		return 0;
	return cache_add(call, key, request, ret_plan);
}

/* ---- the messages of the method that a call serves ---- */

/* cell-host gives all its files to the first service, so any schema may describe ENTRY. */
static bool method_find(const struct runtime *rt, const struct method_entry *entry,
			struct part *ret_set, struct part *ret_method)
{
	for (unsigned i = 0; i < rt->n_services; i++) {
		struct part service;

		*ret_set =
			descriptor_of(rt->services[i]->schema, rt->services[i]->schema_len);
		if (descriptor_lookup(*ret_set, DESCRIPTOR_FILE_SERVICE, entry->service->name,
				      &service) &&
		    descriptor_named(service, DESCRIPTOR_SERVICE_METHOD, entry->method->name,
				     ret_method))
			return true;
	}
	return false;
}

/* SIDE is DESCRIPTOR_METHOD_INPUT or DESCRIPTOR_METHOD_OUTPUT. */
static int served_plan(struct cell_call *call, uint32_t side,
		       const struct cell_personal_plan **ret_plan)
{
	struct plan_request request = { 0 };
	const struct method_entry *entry;
	struct part method;
	const void *key;
	int err;

	*ret_plan = NULL;
	if (!call->root->is_served)
		return 0;
	entry = cell_container_of(call->root, struct served, root)->entry;
	key = side == DESCRIPTOR_METHOD_INPUT ? &entry->method->in : &entry->method->out;
	if (cache_find(call, key, ret_plan) ||
	    !method_find(call->root->rt, entry, &request.set, &method))
		return 0;
	err = descriptor_text(method, side, cell_arena(call), &request.name,
			      cell_error_slot(call));
	return err ?: cache_add(call, key, request, ret_plan);
}

int personal_plan_of_request(struct cell_call *call,
			     const struct cell_personal_plan **ret_plan)
{
	return served_plan(call, DESCRIPTOR_METHOD_INPUT, ret_plan);
}

int cell_personal_plan_of_reply(struct cell_call *call,
				const struct cell_personal_plan **ret_plan)
{
	return served_plan(call, DESCRIPTOR_METHOD_OUTPUT, ret_plan);
}
