/* The public names of linked services. */
#include "linked.h"

#include "../libcell/call/describe.h"
#include "../libcell/call/server.h"
#include "../table-client/own.h"
#include "linked_kept.h"

#include <cell/cell.h>
#include <cell/internal/personal_message.h>

#include <common.cell.h>

/* A program that uses a name of this file gets lasting state from libcell.a, too. */
static typeof(kept_load) *const needs_kept __attribute__((used)) = kept_load;
/* It also opens sealed deliveries. */
static typeof(personal_request_open) *const needs_sealed __attribute__((used)) =
	personal_request_open;

static int provisions_describe(struct cell_call *call, const struct linked *linked)
{
	struct home home;
	int r = home_find(call, linked->begin, linked->begin + linked->n, &home);

	if (r == 0 && home_describe(&home) != CELL_OWN_ANYWHERE)
		r = describe_own_place(call, home_describe(&home), home.place.engine->name);
	for (size_t i = 0; r == 0 && i < linked->n; i++) {
		const struct cell_linked *record = linked->begin[i];

		if (record->kind == CELL_LINKED_PROVISION &&
		    !record_is_repeated(linked->begin, i))
			r = describe_provision(call,
					       cell_container_of(record,
								 const struct cell_provision,
								 linked));
	}
	return r;
}

int cell_serve_records(struct cell_call *call, const struct cell_linked *const *begin,
		       const struct cell_linked *const *end)
{
	struct call_root *root = call->root;
	struct runtime *rt = root->rt;
	size_t n_methods = 0;
	int r;

	if (!rt)
		return root->error.code;
	if (rt->linked || rt->is_serving)
		return call_refuse(call, CELL_FAILED_PRECONDITION,
				   "linked services are served already");
	r = linked_new(rt, begin, end, &root->error);
	if (r < 0)
		return r;
	for (size_t i = 0; i < rt->linked->n_services; i++)
		n_methods += rt->linked->services[i].n_methods;
	if (n_methods == 0)
		return call_refuse(call, CELL_FAILED_PRECONDITION,
				   "no handlers linked in; an archive needs --whole-archive");
	if (describe_is_wanted())
		r = provisions_describe(call, rt->linked);
	else
		r = provision_all(call, rt->linked->begin, rt->linked->n)
			    ?: own_provision_linked(call, begin, end);
	return r < 0 ? r : linked_start(rt, call);
}

void *cell_request(struct cell_call *call, const struct cell_method *method,
		   const void *bytes)
{
	struct call_root *root = call->root;
	void *in = cell_arena_alloc(&root->arena, method->in->size);

	if (!in) {
		(void)cell_fail(&root->error, CELL_RESOURCE_EXHAUSTED,
				"no memory for a call");
		return NULL;
	}
	return request_decode(root, method, in, bytes) < 0 ? NULL : in;
}

static int empty_decode(void *message, const uint8_t *bytes, size_t len, unsigned flags,
			struct cell_arena *arena, struct cell_error *err)
{
	struct cell_decoder d;

	cell_decode_begin(&d, flags, arena, err);
	cell_common_empty_init(message);
	if (!len)
		return 0;
	return cell_decode_end(&d, cell_common_empty_merge(&d, bytes, bytes + len, message));
}

const struct cell_message_type cell_empty_type = {
	.name = "cell.common.v1.Empty",
	.size = sizeof(struct common_empty),
	.bound = cell_common_empty_bound,
	.encode = cell_common_empty_encode,
	.decode = empty_decode,
};
