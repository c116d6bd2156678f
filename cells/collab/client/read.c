/* The functions that fill the user's struct. A value that does not fit counts as absent. */
#include "collab.h"
#include "retry.h"

#include <collab.cell.h>
#include <float.h>
#include <string.h>

static const struct {
	size_t size;
	int64_t min, max; /* of an integer */
} types[] = {
	[CELL_COLLAB_BOOL] = { .size = sizeof(bool) },
	[CELL_COLLAB_INT32] = { 4, INT32_MIN, INT32_MAX },
	[CELL_COLLAB_UINT32] = { 4, 0, UINT32_MAX },
	[CELL_COLLAB_INT64] = { 8, INT64_MIN, INT64_MAX },
	[CELL_COLLAB_UINT64] = { 8, 0, INT64_MAX },
	[CELL_COLLAB_FLOAT] = { .size = sizeof(float) },
	[CELL_COLLAB_DOUBLE] = { .size = sizeof(double) },
	[CELL_COLLAB_STRING] = { .size = sizeof(const char *) },
};

static bool integer_store(void *to, enum cell_collab_type type, int64_t integer)
{
	if (integer < types[type].min || integer > types[type].max)
		return false;
	if (types[type].size == 4)
		*(uint32_t *)to = (uint32_t)integer;
	else
		*(int64_t *)to = integer;
	return true;
}

static bool real_store(void *to, enum cell_collab_type type, double real)
{
	if (type == CELL_COLLAB_DOUBLE)
		*(double *)to = real;
	else if (real >= -FLT_MAX && real <= FLT_MAX)
		*(float *)to = (float)real;
	else
		return false;
	return true;
}

/* TO is zeroed. Returns whether VALUE fits. */
static bool value_store(void *to, enum cell_collab_type type,
			const struct collab_value *value)
{
	switch (type) {
	case CELL_COLLAB_BOOL: *(bool *)to = value->flag; return value->has_flag;
	case CELL_COLLAB_STRING:
		*(const char **)to = value->text ?: "";
		return value->has_text;
	case CELL_COLLAB_FLOAT:
	case CELL_COLLAB_DOUBLE:
		if (value->has_integer)
			return real_store(to, type, (double)value->integer);
		return value->has_real && real_store(to, type, value->real);
	default: return value->has_integer && integer_store(to, type, value->integer);
	}
}

static int list_store(struct cell_call *call, char *to,
		      const struct cell_collab_member *member,
		      const struct collab_content *content)
{
	const size_t size = types[member->type].size;
	char *items = cell_arena_calloc(cell_arena(call), content->n_values + 1, size);

	if (!items)
		return -ENOMEM;
	for (size_t i = 0; i < content->n_values; i++)
		(void)value_store(items + i * size, member->type, &content->values[i]);
	memcpy(to + member->offset, &items, sizeof items);
	memcpy(to + member->lead_offset, &content->n_values, sizeof content->n_values);
	return 0;
}

/* STATE as a struct of KIND, in CALL. NULL without memory. */
static void *struct_of(struct cell_call *call, const struct cell_collab_kind *kind,
		       const struct collab_state *state)
{
	static const struct collab_value absent;
	char *to = cell_arena_calloc(cell_arena(call), 1, kind->size);

	for (size_t i = 0; to && i < kind->n_members && i < state->n_members; i++) {
		const struct cell_collab_member *member = &kind->members[i];
		const struct collab_content *content = &state->members[i];
		bool fits;

		if (member->shape == CELL_COLLAB_LIST) {
			if (list_store(call, to, member, content) < 0)
				return NULL;
			continue;
		}
		fits = value_store(to + member->offset, member->type,
				   content->n_values ? content->values : &absent);
		if (member->is_optional)
			memcpy(to + member->lead_offset, &fits, sizeof fits);
	}
	return to;
}

static int view_await(struct cell_call *call, const struct collab_query *query,
		      struct collab_view *ret_view)
{
	const struct cell_arena_mark mark = cell_mark(call);

	for (;; cell_rewind(call, mark)) {
		uint64_t until_ns = 0;
		int err;

		do
			err = collab_members_read(call, query, ret_view);
		while (should_retry(call, err, &until_ns));
		if (err || ret_view->version != query->seen)
			return denial_explain(call, err);
	}
}

static int view_get(struct cell_call *call, const struct cell_collab_kind *kind,
		    const char *id, bool of_peers, uint64_t *seen,
		    struct collab_view *ret_view)
{
	struct collab_member *members =
		cell_arena_calloc(cell_arena(call), kind->n_members + 1, sizeof *members);
	const struct collab_name name = { .program = kind->program,
					  .kind = kind->name,
					  .id = id };
	const struct collab_query query = { .name = &name,
					    .n_members = kind->n_members,
					    .members = members,
					    .of_peers = of_peers,
					    .seen = seen ? *seen : 0 };
	int err;

	if (!members)
		return -ENOMEM;
	for (size_t i = 0; i < kind->n_members; i++) {
		members[i].name = kind->members[i].name;
		members[i].shape = (enum collab_shape)kind->members[i].shape;
	}
	err = view_await(call, &query, ret_view);
	if (!err && seen)
		*seen = ret_view->version;
	return err;
}

int cell_collab_read(struct cell_call *call, const struct cell_collab_kind *kind,
		     const char *id, uint64_t *seen, void *ret_document)
{
	struct collab_view view;
	const int err = view_get(call, kind, id, false, seen, &view);
	const void *document;

	if (err)
		return err;
	if (view.n_states != 1)
		return cell_fail(cell_error_slot(call), CELL_INTERNAL,
				 "collab sent no document");
	document = struct_of(call, kind, view.states);
	if (!document)
		return -ENOMEM;
	memcpy(ret_document, document, kind->size);
	return 0;
}

int cell_collab_peers(struct cell_call *call, const struct cell_collab_kind *kind,
		      const char *id, uint64_t *seen, void *ret_peers, size_t *ret_n)
{
	struct collab_view view;
	const int err = view_get(call, kind, id, true, seen, &view);
	struct cell_collab_peer *peers;

	if (err)
		return err;
	peers = cell_arena_calloc(cell_arena(call), view.n_states + 1, sizeof *peers);
	if (!peers)
		return -ENOMEM;
	for (size_t i = 0; i < view.n_states; i++) {
		peers[i].client = view.states[i].client;
		peers[i].user = view.states[i].user;
		peers[i].state = struct_of(call, kind, &view.states[i]);
		if (!peers[i].state)
			return -ENOMEM;
	}
	memcpy(ret_peers, &peers, sizeof peers);
	*ret_n = view.n_states;
	return 0;
}
