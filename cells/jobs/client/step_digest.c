/* A digest of the fields of a step's messages, so that their structs may be renamed. */
#include "attempt.h"

#include <cell/linked.h>
#include <stdlib.h>

#define TYPES_MAX 256
/* The tags of the options 211056 and 211057. */
#define STEPS_TAG   "\202\207\147"
#define DIGESTS_TAG "\212\207\147"
#define TAG_LEN     (sizeof STEPS_TAG - 1)
#define VARINT_MAX  10

/* The messages of a step, and those inside them. A message may contain itself. */
struct types {
	const struct cell_message_type *all[TYPES_MAX];
	size_t n;
};

/* The place of TYPE in TYPES, which it joins if it is new. TYPES_MAX without room. */
static size_t type_place(struct types *types, const struct cell_message_type *type)
{
	size_t at = 0;

	while (at < types->n && types->all[at] != type)
		at++;
	if (at == types->n && at < TYPES_MAX)
		types->all[types->n++] = type;
	return at;
}

/* How many of the fields in SHAPE are messages. The last word of a field is its name. */
static size_t parts_count(const char *shape)
{
	size_t n = 0;

	for (const char *at = shape; (at = strstr(at, " message"));
	     n += *at == ' ' || *at == '>')
		at += strlen(" message");
	return n;
}

static uint64_t digest_add(uint64_t digest, uint64_t more)
{
	return (digest ^ more) * UINT64_C(0x100000001b3);
}

/* 0 if the fields are not known. */
static uint64_t type_digest(const struct cell_message_type *type)
{
	struct types types = { .all = { type }, .n = 1 };
	uint64_t digest = 1;

	if (!type)
		return digest;
	for (size_t i = 0; i < types.n; i++) {
		const char *shape = types.all[i]->shape;

		if (!shape || types.n == TYPES_MAX)
			return 0;
		digest = digest_add(digest, hash_of(shape, strlen(shape)));
		for (size_t k = 0, n = parts_count(shape); k < n; k++)
			digest = digest_add(digest,
					    type_place(&types, types.all[i]->parts[k]));
	}
	return digest;
}

/* A message whose fields are not known counts by its name. */
static uint64_t message_digest(const struct cell_message_type *type)
{
	return type_digest(type) ?: hash_of(type->name, strlen(type->name));
}

uint64_t cell_jobs_step_digest(const struct cell_message_type *in,
			       const struct cell_message_type *out)
{
	return digest_add(digest_add(0, message_digest(in)), message_digest(out));
}

/* ---- the same in the program's schema, for the cell `jobs` ---- */

extern const struct cell_jobs_step_types *const __start_cell_jobs_step_types[]
	__attribute__((weak, visibility("hidden")));
extern const struct cell_jobs_step_types *const __stop_cell_jobs_step_types[]
	__attribute__((weak, visibility("hidden")));

/* It has no kind, and so is skipped, unless the program has a step. */
static struct cell_linked_mark digests_mark = { .linked.size = sizeof digests_mark,
						.name = "",
						.field = "" };
CELL_LINK(digests_link, digests_mark);

static const char *service_of_steps(void)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at < __stop_cell_linked; at++) {
		const struct cell_linked_mark *mark = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_MARK && mark->option_len > TAG_LEN &&
		    memcmp(mark->option, STEPS_TAG, TAG_LEN) == 0)
			return mark->service;
	}
	return NULL;
}

static void mark_fill(const struct jobs_step_digests *digests)
{
	const size_t bound = jobs_step_digests_type.bound(digests);
	uint8_t *option = malloc(TAG_LEN + VARINT_MAX + 2 * bound), *body, *end;

	if (!option)
		abort();
	body = option + TAG_LEN + VARINT_MAX + bound;
	end = jobs_step_digests_type.encode(digests, body);
	end = cell_encode_bytes(mempcpy(option, DIGESTS_TAG, TAG_LEN), body,
				(size_t)(end - body));
	digests_mark.option = (const char *)option;
	digests_mark.option_len = (size_t)(end - option);
	digests_mark.linked.kind = CELL_LINKED_MARK;
}

/* `cell deploy` takes the schema without running a start function. */
__attribute__((constructor)) static void digests_declare(void)
{
	const size_t n = (size_t)(__stop_cell_jobs_step_types - __start_cell_jobs_step_types);
	struct jobs_step_digest *steps;

	digests_mark.service = service_of_steps();
	if (!digests_mark.service || !n)
		return;
	steps = calloc(n, sizeof *steps);
	if (!steps)
		abort();
	for (size_t i = 0; i < n; i++) {
		const struct cell_jobs_step_types *step = __start_cell_jobs_step_types[i];

		steps[i].name = step->name;
		steps[i].digest = cell_jobs_step_digest(step->in, step->out);
	}
	mark_fill(&(struct jobs_step_digests){ .n_steps = n, .steps = steps });
	free(steps);
}
