#include "sent.h"

#include "fields.h"

#include <cell/internal/memory.h>

int sent_add_flags(struct json_encoder *e, const struct rest_plan *plan, const json_t *sent)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];
		const json_t *value;

		if (b->place != REST_SENT && b->place != REST_SENT_NULL)
			continue;
		value = members_value_at(plan->in.free, sent, b->name);
		if (value && (b->place == REST_SENT || json_is_null(value)))
			r = rest_flag_set(e, b->field);
	}
	return r;
}

struct mask {
	struct strbuf path;    /* of the member at hand */
	struct json_encoder e; /* the FieldMask */
	const struct schema_field *paths;
	size_t n_paths;
};

/* As in a merge patch (RFC 7396), an object changes only its members, and null all of it. */
static int paths_add(struct mask *mask, const struct schema_message *type,
		     const json_t *object)
{
	const size_t outer_len = mask->path.len;
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];
		const json_t *value = members_value(object, field);

		if (!value)
			continue;
		mask->path.len = outer_len;
		strbuf_put(&mask->path, "%s%s", outer_len ? "." : "", field->name);
		if (mask->path.failed)
			return no_memory(mask->e.err, "a field mask");
		/* An empty object still chooses its case of a oneof. */
		if (members_object(field) && json_is_object(value) &&
		    (json_object_size(value) || !field->oneof))
			r = paths_add(mask, field->message, value);
		else if (++mask->n_paths <= SENT_PATHS_MAX)
			r = json_add_bytes(&mask->e, mask->paths, mask->path.text,
					   mask->path.len);
	}
	return r;
}

int sent_add_mask(struct json_encoder *e, const struct rest_plan *plan, const json_t *sent)
{
	struct mask mask = { .path.arena = e->arena, .e.err = e->err };
	const struct schema_field *body;
	struct cell_bytes given;
	int r;

	if (!plan->mask || e->n_faults)
		return 0;
	if (json_bytes_of(plan->mask, e->bytes, e->len, &given) && given.len)
		return 0;
	body = plan->in.body->fields;
	mask.paths = plan->mask->message->fields;
	r = paths_add(&mask, body->message, members_value(sent, body));
	if (r == 0 && mask.n_paths > SENT_PATHS_MAX)
		r = json_add_fault(e, "", "a PATCH may change at most 1,000 members");
	else if (r == 0 && mask.n_paths)
		r = json_add_bytes(e, plan->mask, mask.e.bytes, mask.e.len);
	free(mask.e.bytes);
	return r;
}

bool sent_note(json_t *sent, const struct schema_message *type, const char *name,
	       bool is_null)
{
	const struct schema_field *field = members_step(type, &name);
	json_t *value;

	if (!field)
		return true;
	/* Any value counts as an object here. It wins over an empty input of the same name.
	 */
	value = json_object_get(sent, field->name);
	if (!json_is_object(value)) {
		value = is_null && !*name ? json_null() : json_object();
		if (json_object_set_new(sent, field->name, value) < 0)
			return false;
	}
	return !*name || sent_note(value, members_object(field), name, is_null);
}
