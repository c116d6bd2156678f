/* Any bytes as a GraphQL document. It has errors, or it is resolved and within the limits. */
#include "graphql/language/document.h"
#include "graphql/language/limit.h"

#include "graphql_sample.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_resolved(const struct gql_selection *selections, unsigned depth)
{
	cell_assert(selections && depth <= GQL_DEPTH_MAX);
	for (const struct gql_selection *s = selections; s; s = s->next) {
		for (const struct gql_value *value = s->arguments; value; value = value->next)
			cell_assert(value->definition);
		for (const struct gql_directive *d = s->directives; d; d = d->next)
			cell_assert(d->arguments && !d->arguments->next);
		if (s->kind != GQL_FIELD)
			check_resolved(s->selections, depth);
		else if (gql_type_is_composite(gql_type_named(s->field->type)))
			check_resolved(s->selections, depth + 1);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena;
	struct gql_errors errors = { .arena = &arena };
	struct gql_document *document;
	int r;

	cell_arena_init(&arena, 0);
	r = gql_parse(&arena, size ? (const char *)data : "", size, &document, &errors);
	if (r == 0)
		r = gql_validate(&arena, graphql_sample(&arena), document, &errors);
	cell_assert((r < 0) == (errors.n > 0));
	if (r == 0) {
		cell_assert(document->operations);
		for (const struct gql_operation *o = document->operations; o; o = o->next)
			check_resolved(o->selections, 1);
	}
	cell_arena_deinit(&arena);
	return 0;
}
