#include "macros.h"

#include "graphql_marks.cell.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/macro_route.h>
#include <cell/internal/text.h>
#include <ctype.h>

static bool name_is_valid(const char *name)
{
	for (const char *at = name; *at; at++)
		if (!isalnum((uint8_t)*at) && *at != '_')
			return false;
	return !isdigit((uint8_t)*name) && !starts_with(name, "__");
}

/* The door checks the handler's types, since only it has the schemas of all cells. */
static int resolver_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			   const void *arguments)
{
	const struct graphql_resolver *resolver = arguments;
	struct cell_mark mark = { .number = MARK_QUERY,
				  .type = &graphql_resolver_type,
				  .value = resolver };
	int r = macro_need_guard(work, mine, "resolver", resolver->public_);

	if (r < 0)
		return r;
	if (resolver->name && !name_is_valid(resolver->name))
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "name"),
					 "a name has letters, digits and '_', and does not "
					 "begin with a digit or \"__\"");
	if (cell_macro_is_first(work, mine))
		macro_warn_unchecked(work, mine);
	while (strcmp(resolver_word(mark.number), mine->name) != 0)
		mark.number++;
	return cell_macro_mark(work, mine, &mark);
}

#define INTO(member) CELL_KIT_INTO(struct graphql_resolver, member)

static const struct cell_kit_argument of_field[] = {
	{ "of", CELL_KIT_TEXT, .is_required = true, .min = 1, INTO(of),
	  .doc = "the struct that gets the field: \"user\"" },
	{ "name", CELL_KIT_TEXT, .min = 1, INTO(name),
	  .doc = "of the field (that of the handler, in camel case)" },
	{ "public", CELL_KIT_FLAG, INTO(public_),
	  .doc = "anybody may call it (required without a guard)" },
	{ 0 },
};

/* The other macros have all but the first. */
#define OF_ROOT  (of_field + 1)
#define RESOLVER .plan = resolver_expand, .expand = resolver_expand

static const struct cell_kit_macro macros[] = {
	{ "query", "Makes the handler a field of GraphQL's Query.", OF_ROOT, RESOLVER },
	{ "mutation", "Makes the handler a field of GraphQL's Mutation.", OF_ROOT, RESOLVER },
	{ "subscription", "Makes the handler's stream a field of GraphQL's Subscription.",
	  OF_ROOT, RESOLVER },
	{ "field", "Makes the handler a field of another type of GraphQL.", of_field,
	  RESOLVER },
	{ 0 },
};

const struct cell_kit graphql_kit = { .ns = "graphql", .macros = macros };
