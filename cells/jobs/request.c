#include "request.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/fnv.h>
#include <inttypes.h>
#include <stdio.h>

/* Inside a request. One with more has no digest. */
#define MESSAGES_MAX 128
#define TEXT_SIZE    512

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

bool request_is_same(const struct jobs_request *a, const struct jobs_request *b)
{
	return strcmp(a->name, b->name) == 0 || (a->digest && a->digest == b->digest);
}
