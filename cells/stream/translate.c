#include "translate.h"

#include "fit.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/json/json.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_message.h>
#include <ctype.h>

#define VARINT_MAX 10

/* A field of the topic, which may be unknown, and the subscriber's. Both are NULL on top. */
struct pair {
	const struct schema_field *source, *target;
	struct names from, to; /* inside their types */
	unsigned depth;
};

static struct pair pair_inside(const struct pair *outer, const struct schema_field *source,
			       const struct schema_field *target)
{
	return (struct pair){ .source = source,
			      .target = target,
			      .from = names_inside(&outer->from, source),
			      .to = names_inside(&outer->to, target),
			      .depth = outer->depth + 1 };
}

/* ---- fields and enumerators ---- */

/* Whether TOPIC had a field named A before it had one named B. */
static bool is_older(const struct stream_topic *topic, const char *a, const char *b)
{
	for (size_t i = 0; i < topic->n_fields; i++) {
		const char *path = topic->fields[i].path, *dot = strrchr(path, '.');
		const char *name = dot ? dot + 1 : path;

		if (strcmp(name, a) == 0 || strcmp(name, b) == 0)
			return strcmp(name, a) == 0;
	}
	return false;
}

/* Where the topic's field NUMBER goes; NULL if the subscriber does not read it. */
static const struct schema_field *target_of(const struct translation *it,
					    const struct pair *in, uint32_t number)
{
	const struct schema_message *from = in->from.message, *to = in->to.message;
	const struct schema_field *source = schema_field(from, number);
	const struct schema_field *same = schema_field(to, number);
	int32_t found;

	if (names_match(&in->from, &in->to, (int32_t)number, &found))
		return schema_field(to, (uint32_t)found);
	if (!same || names_find(&in->from, same->name, &found) ||
	    names_match(&in->to, &in->from, (int32_t)number, &found))
		return NULL;
	/* Only the number tells of a change that this node has not seen. */
	if (!source)
		return same;
	if (source->type != same->type || fit_find_moved(from, to, &number))
		return NULL;
	if (strcmp(from->short_name, to->short_name) == 0 ||
	    is_older(it->topic, same->name, source->name))
		return same;
	return NULL;
}

static int enumerator_refuse(const struct translation *it, const struct pair *in,
			     const char *name)
{
	if (!name || in->target->is_secret || (in->source && in->source->is_secret))
		name = "this value";
	return cell_fail(it->err, CELL_INVALID_ARGUMENT,
			 "%s: the subscriber's enum %s lacks %.60s; add it", in->target->name,
			 in->to.enumeration->short_name, name);
}

/* Turn the topic's *NUMBER into the subscriber's. One that it does not know at all stays. */
static int enumerator_translate(const struct translation *it, const struct pair *in,
				int32_t *number)
{
	const char *name = names_present(&in->from, *number);
	const char *own = names_present(&in->to, *number);

	if (names_match(&in->from, &in->to, *number, number) || !own)
		return 0;
	if (names_match(&in->to, &in->from, *number, &(int32_t){ 0 }))
		return enumerator_refuse(it, in, name);
	if (!name || name_is_unspecified(name) || name_is_unspecified(own))
		return 0;
	if (it->is_one_program &&
	    strcmp(in->from.enumeration->short_name, in->to.enumeration->short_name) == 0)
		return 0;
	return enumerator_refuse(it, in, name);
}

/* Find the next field of IN, from *AT on, whose absence means the enumerator 0. */
static bool implicit_next(const struct translation *it, const struct pair *in, size_t *at,
			  struct pair *ret)
{
	while (in->from.message && *at < in->from.message->n_fields) {
		const struct schema_field *source = &in->from.message->fields[(*at)++];

		if (!source->enumeration || source->is_repeated || source->has_presence)
			continue;
		*ret = pair_inside(in, source, target_of(it, in, source->number));
		if (ret->to.enumeration)
			return true;
	}
	return false;
}

/* ---- protobuf ---- */

static int malformed(const struct translation *it)
{
	return cell_fail(it->err, CELL_INVALID_ARGUMENT, "the record is no valid %s",
			 it->from.message->short_name);
}

static void varint_insert(struct strbuf *out, size_t at, uint64_t value)
{
	uint8_t bytes[VARINT_MAX];
	const size_t len = (size_t)(cell_encode_varint(bytes, value) - bytes);

	strbuf_add(out, (const char *)bytes, len);
	if (out->failed)
		return;
	memmove(out->text + at + len, out->text + at, out->len - len - at);
	memcpy(out->text + at, bytes, len);
}

/* PART has one enumerator, or a packed list. */
static int enumerators_put(const struct translation *it, const struct pair *in,
			   const struct part *part, struct strbuf *out)
{
	for (const uint8_t *at = part->at; at < part->end;) {
		const struct cell_varint read = cell_decode_varint(at, part->end);
		int32_t number = (int32_t)read.value;
		int r;

		if (!read.at)
			return malformed(it);
		r = enumerator_translate(it, in, &number);
		if (r < 0)
			return r;
		varint_insert(out, out->len, (uint64_t)(int64_t)number);
		at = read.at;
	}
	return 0;
}

static int message_put(const struct translation *it, const struct pair *in,
		       const struct part *message, struct strbuf *out);

static int field_put(const struct translation *it, const struct pair *in,
		     const struct part *part, struct strbuf *out)
{
	size_t start;
	int r = 0;

	varint_insert(out, out->len, (uint64_t)in->target->number << 3 | part->wire);
	start = out->len;
	if (in->from.enumeration && in->to.enumeration &&
	    (part->wire == 0 || part->wire == 2))
		r = enumerators_put(it, in, part, out);
	else if (in->from.message && in->to.message && part->wire == 2)
		r = message_put(it, in, part, out);
	else
		strbuf_add(out, (const char *)part->at, part_len(part));
	if (part->wire == 2)
		varint_insert(out, start, out->len - start);
	return r;
}

static int message_put(const struct translation *it, const struct pair *in,
		       const struct part *message, struct strbuf *out)
{
	struct pair inner;
	struct part part;
	int r = 0;

	for (const uint8_t *at = message->at; r == 0 && at < message->end;) {
		if (in->depth > JSON_NESTING_MAX || !part_next(&at, message->end, &part))
			return malformed(it);
		inner = pair_inside(in, schema_field(in->from.message, part.field),
				    target_of(it, in, part.field));
		if (inner.target)
			r = field_put(it, &inner, &part, out);
	}
	for (size_t at = 0; r == 0 && implicit_next(it, in, &at, &inner);) {
		int32_t number = 0;

		if (!part_find(message, inner.source->number).field)
			r = enumerator_translate(it, &inner, &number);
		if (!number)
			continue;
		varint_insert(out, out->len, (uint64_t)inner.target->number << 3);
		varint_insert(out, out->len, (uint64_t)(int64_t)number);
	}
	return r;
}

int translate_protobuf(const struct translation *it, struct cell_bytes value,
		       struct cell_bytes *ret_request)
{
	const struct part message = descriptor_of(value.at, value.len);
	struct strbuf out = strbuf_new(it->arena);
	int r = message_put(it, &(struct pair){ .from = it->from, .to = it->to }, &message,
			    &out);

	if (r < 0)
		return r;
	if (out.failed)
		return no_memory(it->err, "a message of %zu bytes", value.len);
	*ret_request = (struct cell_bytes){ .len = out.len, .at = (const uint8_t *)out.text };
	return 0;
}

/* ---- sealed members ---- */

/* Take the first of the dotted NAMES, for a node that lacks the topic's type. */
static const struct schema_field *named_take(const struct pair *in, struct cell_bytes *names)
{
	char name[256];
	size_t len = 0;
	int32_t number;

	for (; names->len && *names->at != '.' && len + 1 < sizeof name; names->len--)
		name[len++] = (char)*names->at++;
	name[len] = '\0';
	if (names->len) {
		names->at++;
		names->len--;
	}
	if (!names_find(&in->to, name, &number))
		return NULL;
	return schema_field(in->to.message, (uint32_t)number);
}

/* Write MEMBER's path with the subscriber's numbers. False if that does not read it. */
static bool path_put(const struct translation *it, const struct cell_personal_member *member,
		     struct strbuf *out, struct pair *ret_last)
{
	struct cell_bytes path = member->path, names = member->name;
	struct pair in = { .from = it->from, .to = it->to };
	uint64_t number, index;

	while (in.to.message && personal_varint_take(&path, &number)) {
		const struct schema_field *source = NULL;
		const struct schema_field *target = named_take(&in, &names);

		if (in.from.message) {
			source = schema_field(in.from.message, (uint32_t)number);
			target = target_of(it, &in, (uint32_t)number);
		}
		if (!target)
			return false;
		*ret_last = in = pair_inside(&in, source, target);
		personal_varint_put(out, target->number);
		if (!personal_varint_take(&path, &index))
			return true;
		personal_varint_put(out, index);
	}
	return false;
}

/* Nobody can renumber the inside of an envelope. */
static bool is_numbered_alike(const struct translation *it, const struct pair *in)
{
	if (in->from.message && in->to.message)
		return fit_is_subset(in->from.message, in->to.message) ||
		       fit_is_subset(in->to.message, in->from.message);
	if (!in->from.enumeration || !in->to.enumeration)
		return true;
	for (size_t i = 0; i < in->from.enumeration->n_values; i++) {
		const int32_t theirs = in->from.enumeration->values[i].number;
		int32_t own = theirs;

		if (enumerator_translate(it, in, &own) < 0 || own != theirs)
			return false;
	}
	return true;
}

int translate_sealed(const struct translation *it, struct cell_bytes members,
		     struct cell_bytes *request)
{
	struct strbuf out = { .arena = it->arena }, path = { .arena = it->arena };
	struct cell_personal_member member;

	while (cell_personal_members_next(&members, &member)) {
		struct pair last;

		path.len = 0;
		if (!path_put(it, &member, &path, &last))
			continue;
		if (!is_numbered_alike(it, &last))
			return cell_fail(
				it->err, CELL_INVALID_ARGUMENT,
				"'%s' is sealed, so its type needs the topic's names and numbers",
				last.target->name);
		member.path = personal_bytes_of(&path);
		personal_member_put(&out, &member);
	}
	if (members.len)
		return cell_fail(it->err, CELL_INVALID_ARGUMENT,
				 "the record's sealed members are damaged");
	if (out.failed || path.failed ||
	    !personal_delivery_make(it->arena, personal_bytes_of(&out), request))
		return no_memory(it->err, "a message of %zu bytes", request->len);
	return 0;
}

/* ---- JSON: these return a new value, or NULL with an error ---- */

static json_t *made(const struct translation *it, json_t *value)
{
	if (!value)
		(void)no_memory(it->err, "a message in JSON");
	return value;
}

static json_t *number_copy(const struct translation *it, const struct pair *in,
			   int32_t number)
{
	if (enumerator_translate(it, in, &number) < 0)
		return NULL;
	return made(it, json_integer(number));
}

static json_t *enumerator_copy(const struct translation *it, const struct pair *in,
			       json_t *value)
{
	const char *name = json_string_value(value);
	int32_t number = (int32_t)json_integer_value(value);

	if (json_is_integer(value) && number == json_integer_value(value))
		return number_copy(it, in, number);
	if (!name || !(isalpha((unsigned char)*name) || *name == '_'))
		return json_incref(value);
	if (names_find(&in->from, name, &number))
		return number_copy(it, in, number);
	if (names_find(&in->to, name, &number))
		return made(it, json_integer(number));
	(void)enumerator_refuse(it, in, name);
	return NULL;
}

/* The subscriber's field for KEY, by the renames that builds have shown. */
static const struct schema_field *renamed_find(const struct translation *it,
					       const struct pair *in, const char *key)
{
	const struct schema_field *field = NULL;

	for (size_t i = 0; !field && i < it->topic->n_renames; i++) {
		const struct stream_rename *rename = &it->topic->renames[i];

		if (strcmp(rename->parent, in->target ? in->target->name : "") != 0 ||
		    !name_is_field(rename->from, key))
			continue;
		key = rename->to;
		field = schema_field_named(in->to.message, key);
	}
	return field;
}

/* The fields for the member KEY. The `target` is NULL if the subscriber does not read it. */
static struct pair member_find(const struct translation *it, const struct pair *in,
			       const char *key)
{
	const struct schema_field *target = schema_field_named(in->to.message, key);
	int32_t number;

	if (names_find(&in->from, key, &number))
		return pair_inside(in, schema_field(in->from.message, (uint32_t)number),
				   target ?: target_of(it, in, (uint32_t)number));
	if (!target && names_find(&in->to, key, &number))
		target = schema_field(in->to.message, (uint32_t)number);
	return pair_inside(in, NULL, target ?: renamed_find(it, in, key));
}

/* Put MEMBER under KEY, or without one at the end of a list. Returns OUTER, or frees it. */
static json_t *member_add(const struct translation *it, json_t *outer, const char *key,
			  json_t *member)
{
	int r;

	if (!member) {
		json_decref(outer);
		return NULL;
	}
	if (key)
		r = json_object_set_new(outer, key, member);
	else
		r = json_array_append_new(outer, member);
	if (r == 0)
		return outer;
	json_decref(outer);
	return made(it, NULL);
}

static json_t *field_copy(const struct translation *it, const struct pair *in, json_t *value);

static json_t *message_copy(const struct translation *it, const struct pair *in,
			    json_t *value)
{
	json_t *copy = made(it, json_object()), *member;
	struct pair inner;
	const char *key;

	json_object_foreach(value, key, member) {
		inner = member_find(it, in, key);
		if (!copy || !inner.target)
			continue;
		/* A present name counts more than a former one. */
		if (!json_object_get(copy, inner.target->name) ||
		    schema_field_named(in->to.message, key))
			copy = member_add(it, copy, inner.target->name,
					  field_copy(it, &inner, member));
	}
	for (size_t at = 0; copy && implicit_next(it, in, &at, &inner);) {
		member = json_object_get(copy, inner.target->name);
		if (!inner.target->has_presence && (!member || json_is_null(member)))
			copy = member_add(it, copy, inner.target->name,
					  number_copy(it, &inner, 0));
	}
	return copy;
}

static json_t *item_copy(const struct translation *it, const struct pair *in, json_t *value)
{
	const struct schema_message *message = in->to.message;

	if (in->to.enumeration)
		return enumerator_copy(it, in, value);
	if (message && message->special == SCHEMA_ORDINARY && json_is_object(value) &&
	    in->depth <= JSON_NESTING_MAX)
		return message_copy(it, in, value);
	return json_incref(value);
}

static json_t *map_copy(const struct translation *it, const struct pair *in, json_t *value)
{
	const struct pair inner = member_find(it, in, schema_field(in->to.message, 2)->name);
	json_t *copy = made(it, json_object()), *item;
	const char *key;

	json_object_foreach(value, key, item) {
		if (copy)
			copy = member_add(it, copy, key, item_copy(it, &inner, item));
	}
	return copy;
}

static json_t *field_copy(const struct translation *it, const struct pair *in, json_t *value)
{
	json_t *copy;

	if (in->target->is_map && json_is_object(value))
		return map_copy(it, in, value);
	if (!json_is_array(value))
		return item_copy(it, in, value);
	copy = made(it, json_array());
	for (size_t i = 0; copy && i < json_array_size(value); i++)
		copy = member_add(it, copy, NULL,
				  item_copy(it, in, json_array_get(value, i)));
	return copy;
}

int translate_json(const struct translation *it, struct cell_bytes value,
		   struct cell_bytes *ret_request)
{
	const char *name = it->to.message->short_name;
	json_t *json, *copy;
	int r = json_parse(&json, value.len ? (const char *)value.at : "", value.len, name,
			   it->err);

	if (r < 0)
		return r;
	copy = item_copy(it, &(struct pair){ .from = it->from, .to = it->to }, json);
	json_decref(json);
	if (!copy)
		return it->err->code;
	r = json_to_bytes(it->to.message, copy, CELL_JSON_SKIP_UNKNOWN, name, it->arena,
			  &ret_request->at, &ret_request->len, it->err);
	json_decref(copy);
	return r;
}
