#include "fields.h"

#include "../route/route.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

int fields_walk(const struct schema_message *root, field_visitor *visit, void *userdata,
		struct cell_arena *arena, struct cell_error *err)
{
	const struct schema_message *first[4] = { root };
	const struct schema_message **types = first;
	size_t n = 1;

	for (size_t t = 0; t < n; t++) {
		for (size_t i = 0; i < types[t]->n_fields; i++) {
			const struct schema_field *field = &types[t]->fields[i];
			int r = visit(userdata, types[t], field);
			size_t seen = 0;

			if (r)
				return r;
			while (field->message && seen < n && types[seen] != field->message)
				seen++;
			if (seen < n)
				continue;
			if (!array_push(arena, types, n))
				return no_memory(err, "the plan of a route");
			types[n - 1] = field->message;
		}
	}
	return 0;
}

static int secret_find(void *, const struct schema_message *,
		       const struct schema_field *field)
{
	return field->is_secret;
}

int fields_have_secret(const struct schema_message *root, struct cell_arena *arena,
		       struct cell_error *err)
{
	return fields_walk(root, secret_find, NULL, arena, err);
}

struct address_search {
	const struct schema_message *request;
	const struct schema_field *address;
	bool contains_itself;
	struct cell_arena *arena;
	struct cell_error *err;
};

static int address_visit(void *userdata, const struct schema_message *type,
			 const struct schema_field *field)
{
	struct address_search *search = userdata;
	struct http_member mark;
	int r = schema_mark(&field->options, MARK_MEMBER, &http_member_type, &mark,
			    search->arena, search->err);

	search->contains_itself |= field->message == search->request;
	if (r <= 0)
		return r;
	if (type != search->request &&
	    (mark.address || *mark.sent || *mark.sent_null || mark.button))
		return cell_fail(
			search->err, CELL_INVALID_ARGUMENT,
			"the mark of '%s' works only in the request itself; move the member from %s to %s",
			field->name, type->short_name, search->request->short_name);
	if (!mark.address)
		return 0;
	if (search->address || field->type != FIELD_STRING || field->is_repeated ||
	    field->oneof)
		return cell_fail(
			search->err, CELL_INVALID_ARGUMENT,
			"'%s' must be the only address, and a string outside any oneof",
			field->name);
	search->address = field;
	return 0;
}

int fields_find_address(const struct schema_field **ret_field,
			const struct schema_message *request, struct cell_arena *arena,
			struct cell_error *err)
{
	struct address_search search = { .request = request, .arena = arena, .err = err };
	int r = fields_walk(request, address_visit, &search, arena, err);

	if (r < 0)
		return r;
	if (search.address && search.contains_itself)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s contains itself, so a client could set the inner '%s'",
				 request->short_name, search.address->name);
	*ret_field = search.address;
	return 0;
}
