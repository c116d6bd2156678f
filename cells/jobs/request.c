#include "request.h"

#include <cell/internal/descriptor.h>
#include <stdio.h>

/* Of messages inside a request. One with more counts as different. */
#define PAIRS_MAX      128
#define TYPE_NAME_SIZE 512

/* A message may contain itself, so each pair is compared once. */
struct comparison {
	struct part schema_a, schema_b;
	struct pair {
		struct part a, b;
	} pairs[PAIRS_MAX];
	size_t n;
};

const char *request_name(const struct declared_job *job)
{
	const char *dot = strrchr(job->input_type, '.');

	return dot ? dot + 1 : job->input_type;
}

/* A and B are the full names of two messages. False if they cannot be compared. */
static bool pair_add(struct comparison *it, const char *a, const char *b)
{
	struct pair pair;

	if (!descriptor_lookup(it->schema_a, DESCRIPTOR_FILE_MESSAGE, a + (*a == '.'),
			       &pair.a) ||
	    !descriptor_lookup(it->schema_b, DESCRIPTOR_FILE_MESSAGE, b + (*b == '.'),
			       &pair.b))
		return false;
	for (size_t i = 0; i < it->n; i++)
		if (it->pairs[i].a.at == pair.a.at && it->pairs[i].b.at == pair.b.at)
			return true;
	if (it->n == PAIRS_MAX)
		return false;
	it->pairs[it->n++] = pair;
	return true;
}

static bool have_same(struct part a, struct part b, uint32_t number)
{
	const struct part x = descriptor_get(a, number), y = descriptor_get(b, number);

	return part_len(&x) == part_len(&y) && memcmp(x.at, y.at, part_len(&x)) == 0;
}

static const char *type_name(struct part field, char out[static TYPE_NAME_SIZE])
{
	const struct part name = descriptor_get(field, DESCRIPTOR_FIELD_TYPE_NAME);

	(void)snprintf(out, TYPE_NAME_SIZE, "%.*s", (int)part_len(&name),
		       (const char *)name.at);
	return out;
}

static bool field_is_same(struct comparison *it, struct part a, struct part b)
{
	char names[2][TYPE_NAME_SIZE];

	if (!have_same(a, b, DESCRIPTOR_NAME) || !have_same(a, b, DESCRIPTOR_FIELD_LABEL) ||
	    !have_same(a, b, DESCRIPTOR_FIELD_TYPE))
		return false;
	if (descriptor_get(a, DESCRIPTOR_FIELD_TYPE).value != FIELD_MESSAGE)
		return true;
	return pair_add(it, type_name(a, names[0]), type_name(b, names[1]));
}

static bool message_has(struct comparison *it, struct part b, struct part field_of_a)
{
	descriptor_walk(field, b, DESCRIPTOR_MESSAGE_FIELD)
		if (have_same(field_of_a, field, DESCRIPTOR_FIELD_NUMBER))
			return field_is_same(it, field_of_a, field);
	return false;
}

static size_t fields_count(struct part message)
{
	size_t n = 0;

	descriptor_walk(field, message, DESCRIPTOR_MESSAGE_FIELD)
		n++;
	return n;
}

bool request_is_same(const struct declared_job *a, const struct declared_job *b)
{
	struct comparison it = { .schema_a = a->schema, .schema_b = b->schema };

	if (strcmp(request_name(a), request_name(b)) == 0)
		return true;
	if (!pair_add(&it, a->input_type, b->input_type))
		return false;
	for (size_t i = 0; i < it.n; i++) {
		const struct pair pair = it.pairs[i];

		if (fields_count(pair.a) != fields_count(pair.b))
			return false;
		descriptor_walk(field, pair.a, DESCRIPTOR_MESSAGE_FIELD)
			if (!message_has(&it, pair.b, field))
				return false;
	}
	return true;
}
