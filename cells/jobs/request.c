#include "request.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/fnv.h>
#include <cell/internal/personal_message.h>
#include <inttypes.h>
#include <stdio.h>

/* Inside a request. One with more has no digest. */
#define MESSAGES_MAX 128
#define TEXT_SIZE    512
#define DEPTH_MAX    100

/* A message may contain itself, so each is read once. */
struct walk {
	struct part schema;
	struct part messages[MESSAGES_MAX];
	size_t n;
	bool has_failed;
};

/* The place in WALK of the message with this full NAME, which may be new. */
static size_t message_add(struct walk *walk, const char *name)
{
	struct part message;

	if (!descriptor_lookup(walk->schema, DESCRIPTOR_FILE_MESSAGE, name + (*name == '.'),
			       &message)) {
		walk->has_failed = true;
		return 0;
	}
	for (size_t i = 0; i < walk->n; i++)
		if (walk->messages[i].at == message.at)
			return i;
	if (walk->n == MESSAGES_MAX) {
		walk->has_failed = true;
		return 0;
	}
	walk->messages[walk->n] = message;
	return walk->n++;
}

/* FIELD belongs to the message at the place OWNER. */
static uint64_t field_hash(struct walk *walk, size_t owner, struct part field)
{
	const struct part name = descriptor_get(field, DESCRIPTOR_NAME);
	const struct part type_name = descriptor_get(field, DESCRIPTOR_FIELD_TYPE_NAME);
	const uint64_t type = descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value;
	char text[TEXT_SIZE];
	size_t inner = 0;

	if (type == FIELD_MESSAGE) {
		(void)snprintf(text, sizeof text, "%.*s", (int)part_len(&type_name),
			       (const char *)type_name.at);
		inner = message_add(walk, text);
	}
	(void)snprintf(text, sizeof text, "%zu %" PRIu64 " %" PRIu64 " %" PRIu64 " %zu %.*s",
		       owner, descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value,
		       descriptor_get(field, DESCRIPTOR_FIELD_LABEL).value, type, inner,
		       (int)part_len(&name), (const char *)name.at);
	return fnv64(FNV64_BASIS, text, strlen(text));
}

/* Its values are stored. It is a sum, so the order of the fields does not count. */
static uint64_t digest_of(const struct declared_job *job)
{
	struct walk walk = { .schema = job->schema };
	uint64_t sum = FNV64_BASIS;

	(void)message_add(&walk, job->input_type);
	for (size_t i = 0; i < walk.n; i++)
		descriptor_walk(field, walk.messages[i], DESCRIPTOR_MESSAGE_FIELD)
			sum += field_hash(&walk, i, field);
	return walk.has_failed ? 0 : sum;
}

struct jobs_request request_of(const struct declared_job *job)
{
	const char *dot = strrchr(job->input_type, '.');

	return (struct jobs_request){ .job = "",
				      .name = dot ? dot + 1 : job->input_type,
				      .digest = digest_of(job) };
}

bool request_has_same_fields(const struct jobs_request *a, const struct jobs_request *b)
{
	return a->digest && a->digest == b->digest;
}

bool request_is_same(const struct jobs_request *a, const struct jobs_request *b)
{
	return strcmp(a->name, b->name) == 0 || request_has_same_fields(a, b);
}

/* ---- values that a new version would drop ---- */

/* A message of one version. */
struct type {
	struct part schema, message;
	bool is_known;
};

/* One message of a request, in both versions. */
struct types {
	struct type was, is;
};

static struct type type_named(struct part schema, const char *name)
{
	struct type type = { .schema = schema };

	type.is_known = descriptor_lookup(schema, DESCRIPTOR_FILE_MESSAGE,
					  name + (*name == '.'), &type.message);
	return type;
}

/* Find the field NUMBER of TYPE. TYPE then becomes that of the field. */
static bool type_enter(struct type *type, uint64_t number, struct part *ret_field)
{
	char text[TEXT_SIZE];

	if (!type->is_known)
		return false;
	type->is_known = false;
	descriptor_walk(field, type->message, DESCRIPTOR_MESSAGE_FIELD) {
		const struct part name = descriptor_get(field, DESCRIPTOR_FIELD_TYPE_NAME);

		if (descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value != number)
			continue;
		*ret_field = field;
		if (descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value != FIELD_MESSAGE)
			return true;
		(void)snprintf(text, sizeof text, "%.*s", (int)part_len(&name),
			       (const char *)name.at);
		*type = type_named(type->schema, text);
		return true;
	}
	return false;
}

/* Whether the field NUMBER of TYPES goes. TYPES then become those of the field. */
static bool field_goes(struct types *types, uint64_t number, char *member)
{
	const bool knows_old = types->was.is_known;
	struct part was, is, name;
	const bool had_it = type_enter(&types->was, number, &was);

	if (type_enter(&types->is, number, &is) || (knows_old && !had_it))
		return false;
	if (!had_it) {
		(void)snprintf(member, MEMBER_NAME_SIZE, "the field %" PRIu64, number);
		return true;
	}
	name = descriptor_get(was, DESCRIPTOR_NAME);
	(void)snprintf(member, MEMBER_NAME_SIZE, "%.*s", (int)part_len(&name),
		       (const char *)name.at);
	return true;
}

static bool message_drops(struct types types, struct part bytes, unsigned depth, char *member)
{
	descriptor_walk(value, bytes, 0) {
		struct types inner = types;

		if (field_goes(&inner, value.field, member))
			return true;
		if (inner.is.is_known && depth < DEPTH_MAX &&
		    message_drops(inner, value, depth + 1, member))
			return true;
	}
	return false;
}

/* PATH is that of a sealed member: fields, with an index between each two. */
static bool path_goes(struct types types, struct cell_bytes path, char *member)
{
	uint64_t number, index;

	while (types.is.is_known && personal_varint_take(&path, &number)) {
		if (field_goes(&types, number, member))
			return true;
		(void)personal_varint_take(&path, &index);
	}
	return false;
}

bool request_drops_member(const struct declared_job *was, const struct declared_job *is,
			  struct cell_bytes input, char member[static MEMBER_NAME_SIZE])
{
	struct types types = { .is = type_named(is->schema, is->input_type) };
	struct cell_bytes sealed = cell_personal_members_take(&input);
	struct cell_personal_member it;

	if (was)
		types.was = type_named(was->schema, was->input_type);
	while (cell_personal_members_next(&sealed, &it))
		if (path_goes(types, it.path, member))
			return true;
	return message_drops(types, descriptor_of(input.at, input.len), 0, member);
}
