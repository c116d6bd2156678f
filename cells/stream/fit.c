#include "fit.h"

#include <cell/internal/memory.h>
#include <cell/internal/part.h>

int fields_add(struct cell_call *call, struct fields *fields, const char *prefix,
	       const char *name, bool is_repeated, const char *kind)
{
	struct cell_arena *arena = cell_arena(call);
	struct stream_field field = {
		cell_arena_printf(arena, "%s%s", prefix, name),
		cell_arena_printf(arena, "%s%s", is_repeated ? "repeated " : "", kind),
	};

	if (!field.path || !field.kind)
		return no_memory(cell_error_slot(call), "the field %s", name);
	return fields->n < FIT_FIELDS_MAX ? cell_append(call, fields->n, fields->items, field)
					  : 0;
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
		if (r < 0 || strcmp(kind_of(it), "message") != 0 || depth == FIT_DEPTH_MAX)
			continue;
		inner = cell_arena_printf(cell_arena(call), "%s%s.", prefix, it->name);
		r = inner ? fields_add_message(call, fields, inner, it->message, depth + 1)
			  : no_memory(cell_error_slot(call), "the field %s", it->name);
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

int fit_check(struct fields topic, struct fields read, bool may_be_new,
	      struct cell_error *err)
{
	for (size_t i = 0; i < read.n; i++) {
		const struct stream_field *own = &read.items[i];
		const struct stream_field *theirs = fields_find(topic, own->path);

		if (!theirs && !may_be_new)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "its messages have no field '%s'", own->path);
		if (theirs && strcmp(theirs->kind, own->kind) != 0)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "its field '%s' is %s, not %s", own->path,
					 theirs->kind, own->kind);
	}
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

/* Where the field NUMBER of FROM goes. Only its number can find one that FROM has lost. */
static const struct schema_field *target_of(const struct schema_message *from,
					    const struct schema_message *to, uint32_t number)
{
	const struct schema_field *source = schema_field(from, number);
	const struct schema_field *named =
		source ? schema_field_named(to, source->name) : NULL;
	const struct schema_field *same = schema_field(to, number);

	return named ?: same && !schema_field_named(from, same->name) ? same : NULL;
}

/*
 * Returns the end of what it wrote at OUT; NULL if the bytes from AT to END are no message.
 */
static uint8_t *renumber(const struct schema_message *from, const struct schema_message *to,
			 const uint8_t *at, const uint8_t *end, unsigned depth, uint8_t *out)
{
	for (struct part part; at < end;) {
		const struct schema_field *source, *target;
		uint8_t *inner, *inner_end;

		if (!part_next(&at, end, &part))
			return NULL;
		source = schema_field(from, part.field);
		target = target_of(from, to, part.field);
		if (!target)
			continue;
		out = cell_encode_varint(out, (uint64_t)target->number << 3 | part.wire);
		if (part.wire != 2) {
			out = mempcpy(out, part.at, part_len(&part));
		} else if (!source || !source->message || !target->message) {
			out = cell_encode_bytes(out, part.at, part_len(&part));
		} else {
			inner = out + 5; /* behind the longest length */
			inner_end = depth < 100
					    ? renumber(source->message, target->message,
						       part.at, part.end, depth + 1, inner)
					    : NULL;
			if (!inner_end)
				return NULL;
			out = cell_encode_varint(out, (uint64_t)(inner_end - inner));
			out = (uint8_t *)memmove(out, inner, (size_t)(inner_end - inner)) +
			      (inner_end - inner);
		}
	}
	return out;
}

int fit_renumber(const struct schema_message *from, const struct schema_message *to,
		 struct cell_bytes bytes, struct cell_arena *arena,
		 struct cell_bytes *ret_bytes, struct cell_error *err)
{
	/* A tag and a length take at least 2 bytes before, and at most 10 afterwards. */
	uint8_t *out = cell_arena_alloc(arena, 5 * bytes.len + 1), *end = out;

	if (!out)
		return no_memory(err, "a message of %zu bytes", bytes.len);
	if (bytes.len)
		end = renumber(from, to, bytes.at, bytes.at + bytes.len, 0, out);
	if (!end)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the record is no valid %s",
				 from->short_name);
	*ret_bytes = (struct cell_bytes){ (size_t)(end - out), out };
	return 0;
}
