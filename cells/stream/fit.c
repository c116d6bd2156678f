#include "fit.h"

#include "record.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

int fields_add(struct cell_call *call, struct fields *fields, const char *prefix,
	       const char *name, bool is_repeated, const char *kind)
{
	struct cell_arena *arena = cell_arena(call);
	struct stream_field field = {
		.path = cell_arena_printf(arena, "%s%s", prefix, name),
		.kind = cell_arena_printf(arena, "%s%s", is_repeated ? "repeated " : "",
					  kind),
	};

	if (!field.path || !field.kind)
		return no_memory(cell_error_slot(call), "the field %s", name);
	if (fields->n >= FIT_FIELDS_MAX)
		return 0;
	return cell_append(call, fields->n, fields->items, field);
}

void fields_seal_last(struct fields *fields, bool is_sealed)
{
	((struct stream_field *)(uintptr_t)fields->items)[fields->n - 1].is_sealed =
		is_sealed;
}

static const char *kind_of(const struct schema_field *field)
{
	if (field->message)
		return field->message->special == SCHEMA_TIMESTAMP ? "time" : "message";
	return field->enumeration ? "enum" : schema_type_name(field);
}

int fields_add_message(struct cell_call *call, struct fields *fields, const char *prefix,
		       const struct schema_message *type, unsigned depth)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_fields && fields->n < FIT_FIELDS_MAX; i++) {
		const struct schema_field *it = &type->fields[i];
		const char *inner;

		r = fields_add(call, fields, prefix, it->name, it->is_repeated, kind_of(it));
		if (r == 0)
			fields_seal_last(fields, it->is_sealed);
		if (r < 0 || strcmp(kind_of(it), "message") != 0 || depth == FIT_DEPTH_MAX)
			continue;
		inner = cell_arena_printf(cell_arena(call), "%s%s.", prefix, it->name);
		if (!inner)
			return no_memory(cell_error_slot(call), "the field %s", it->name);
		r = fields_add_message(call, fields, inner, it->message, depth + 1);
	}
	return r;
}

static const struct stream_field *fields_find(struct fields fields, const char *path)
{
	for (size_t i = 0; i < fields.n; i++)
		if (strcmp(fields.items[i].path, path) == 0)
			return &fields.items[i];
	return NULL;
}

int fields_merge(struct cell_call *call, struct fields *fields, struct fields others)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < others.n; i++)
		if (!fields_find(*fields, others.items[i].path))
			r = fields_add(call, fields, "", others.items[i].path, false,
				       others.items[i].kind);
	return r;
}

const struct stream_field *fields_find_sealed(struct fields topic, const struct fields *own)
{
	for (size_t i = 0; i < topic.n; i++) {
		const struct stream_field *it = &topic.items[i], *same;

		if (!it->is_sealed)
			continue;
		if (!own)
			return it;
		same = fields_find(*own, it->path);
		if (same && !same->is_sealed)
			return it;
	}
	return NULL;
}

int fields_seal_as(struct cell_call *call, struct fields *fields, struct fields own)
{
	struct stream_field *copy =
		array_copy(cell_arena(call), fields->items, fields->n, 1, sizeof *copy);

	if (!copy)
		return no_memory(cell_error_slot(call), "%zu fields", fields->n);
	for (size_t i = 0; i < fields->n; i++) {
		const struct stream_field *same = fields_find(own, copy[i].path);

		if (same)
			copy[i].is_sealed = same->is_sealed;
	}
	fields->items = copy;
	return 0;
}

int fit_check(struct fields topic, struct fields read, bool may_be_new,
	      struct cell_error *err)
{
	for (size_t i = 0; i < read.n; i++) {
		const struct stream_field *own = &read.items[i];
		const struct stream_field *theirs = fields_find(topic, own->path);

		if (!theirs && !may_be_new && strcmp(own->path, MEMBER_TOMBSTONE) != 0)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "its messages have no field '%s'", own->path);
		if (theirs && strcmp(theirs->kind, own->kind) != 0)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "its field '%s' is %s, not %s", own->path,
					 theirs->kind, own->kind);
	}
	return 0;
}

/* The path of FIELD inside PREFIX, by a name that TOPIC has if there is one. Or NULL. */
static const char *path_extend(struct cell_arena *arena, struct fields topic,
			       const char *prefix, const struct names *names,
			       const struct schema_field *field)
{
	const char *dot = *prefix ? "." : "";
	const char *path = cell_arena_printf(arena, "%s%s%s", prefix, dot, field->name);

	if (!path || fields_find(topic, path))
		return path;
	for (size_t i = 0; i < names->former.n; i++) {
		const struct stream_former_name *former = &names->former.items[i];
		const char *known;

		if (former->number != (int32_t)field->number ||
		    strcmp(former->type, names->message->name) != 0)
			continue;
		known = cell_arena_printf(arena, "%s%s%s", prefix, dot, former->name);
		if (!known || fields_find(topic, known))
			return known;
	}
	return path;
}

/* PATH, if TOPIC has it under no name. NULL without memory. */
static const char *path_as_known(struct cell_arena *arena, struct fields topic,
				 struct names names, const char *path)
{
	char *rest = cell_arena_strdup(arena, path);
	const char *known = rest ? "" : NULL;

	while (known && rest) {
		const char *name = strsep(&rest, ".");
		const struct schema_field *field =
			names.message ? schema_field_named(names.message, name) : NULL;

		if (!field)
			return path;
		known = path_extend(arena, topic, known, &names, field);
		names = names_inside(&names, field);
	}
	if (known && !fields_find(topic, known))
		return path;
	return known;
}

int fields_as_known(struct cell_call *call, struct fields topic, struct fields read,
		    const struct names *names, struct fields *ret_fields)
{
	struct stream_field *copy =
		array_copy(cell_arena(call), read.items, read.n, 1, sizeof *copy);

	if (!copy)
		return no_memory(cell_error_slot(call), "%zu fields", read.n);
	for (size_t i = 0; names->former.n && i < read.n; i++) {
		copy[i].path = path_as_known(cell_arena(call), topic, *names, copy[i].path);
		if (!copy[i].path)
			return no_memory(cell_error_slot(call), "%zu fields", read.n);
	}
	*ret_fields = (struct fields){ .n = read.n, .items = copy };
	return 0;
}

/* BUDGET ends the search in messages that contain each other. */
static const struct schema_field *moved_find(const struct schema_message *a,
					     const struct schema_message *b, unsigned depth,
					     unsigned *budget, uint32_t *ret_number)
{
	const struct schema_field *moved = NULL;

	for (size_t i = 0; !moved && i < b->n_fields && *budget; i++) {
		const struct schema_field *own = &b->fields[i];
		const struct schema_field *theirs = schema_field_named(a, own->name);

		--*budget;
		if (theirs && theirs->number != own->number) {
			*ret_number = theirs->number;
			return own;
		}
		if (theirs && theirs->message && own->message && depth < FIT_DEPTH_MAX)
			moved = moved_find(theirs->message, own->message, depth + 1, budget,
					   ret_number);
	}
	return moved;
}

static bool numbers_agree(const struct schema_message *a, const struct schema_message *b,
			  unsigned depth, unsigned *budget)
{
	for (size_t i = 0; i < b->n_fields && *budget; i++) {
		const struct schema_field *own = &b->fields[i];
		const struct schema_field *theirs = schema_field(a, own->number);

		--*budget;
		if (theirs && strcmp(theirs->name, own->name) != 0)
			return false;
		if (theirs && theirs->message && own->message && depth < FIT_DEPTH_MAX &&
		    !numbers_agree(theirs->message, own->message, depth + 1, budget))
			return false;
	}
	return true;
}

bool fit_is_version(const struct schema_message *topic, const struct schema_message *own)
{
	unsigned budget = FIT_FIELDS_MAX;

	return topic && own && strcmp(topic->name, own->name) == 0 &&
	       numbers_agree(topic, own, 0, &budget);
}

const struct schema_field *fit_find_moved(const struct schema_message *a,
					  const struct schema_message *b,
					  uint32_t *ret_number)
{
	return moved_find(a, b, 0, &(unsigned){ FIT_FIELDS_MAX }, ret_number);
}

static bool enum_has(const struct schema_enum *type, const struct schema_value *value)
{
	for (size_t i = 0; i < type->n_values; i++)
		if (type->values[i].number == value->number &&
		    strcmp(type->values[i].name, value->name) == 0)
			return true;
	return false;
}

static bool is_subset(const struct schema_message *a, const struct schema_message *b,
		      unsigned depth, unsigned *budget)
{
	for (size_t i = 0; i < b->n_fields && *budget; i++) {
		const struct schema_field *own = &b->fields[i];
		const struct schema_field *theirs = schema_field(a, own->number);

		--*budget;
		if (!theirs || theirs->type != own->type ||
		    strcmp(theirs->name, own->name) != 0)
			return false;
		for (size_t k = 0; own->enumeration && k < own->enumeration->n_values; k++)
			if (!enum_has(theirs->enumeration, &own->enumeration->values[k]))
				return false;
		if (own->message && depth < FIT_DEPTH_MAX &&
		    !is_subset(theirs->message, own->message, depth + 1, budget))
			return false;
	}
	return true;
}

bool fit_is_subset(const struct schema_message *topic, const struct schema_message *own)
{
	return is_subset(topic, own, 0, &(unsigned){ FIT_FIELDS_MAX });
}

static int enum_check(const struct names *topic, const struct schema_field *own,
		      bool may_rename, struct cell_error *err)
{
	const struct names names = { .enumeration = own->enumeration };

	for (size_t i = 0; i < own->enumeration->n_values; i++) {
		const struct schema_value *value = &own->enumeration->values[i];
		const char *theirs = names_present(topic, value->number);
		int32_t number;
		const bool is_known = names_find(topic, value->name, &number) ||
				      names_match(&names, topic, value->number, &number);

		if (is_known && number != value->number)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"its field '%s' has %s as %d, and this program as %d; write %s = %d",
				own->name, value->name, number, value->number, value->name,
				number);
		if (!is_known && theirs && !may_rename && !name_is_unspecified(theirs) &&
		    !name_is_unspecified(value->name))
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"its field '%s' has %s as %d; give %s that name, or another value",
				own->name, theirs, value->number, value->name);
	}
	return 0;
}

static int enums_check(const struct names *topic, const struct schema_message *type,
		       bool may_rename, unsigned depth, unsigned *budget,
		       struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_fields && *budget; i++) {
		const struct schema_field *own = &type->fields[i];
		const struct names inner =
			names_inside(topic, schema_field(topic->message, own->number));

		--*budget;
		if (inner.enumeration && own->enumeration)
			r = enum_check(&inner, own, may_rename, err);
		else if (inner.message && own->message && depth < FIT_DEPTH_MAX)
			r = enums_check(&inner, own->message, may_rename, depth + 1, budget,
					err);
	}
	return r;
}

int fit_check_enums(const struct names *topic, const struct schema_message *own,
		    bool may_rename, struct cell_error *err)
{
	return enums_check(topic, own, may_rename, 0, &(unsigned){ FIT_FIELDS_MAX }, err);
}
