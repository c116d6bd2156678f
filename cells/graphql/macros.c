#include "macros.h"

#include "binding/shape.h"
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

/* ENDING is "_source" for the requests, or "_sink" for the replies. */
static bool has_stream(struct cell_macro_work *work, const char *ending)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);

		if (type && !type->size && len_before(type->tag, ending))
			return true;
	}
	return false;
}

static int streams_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const bool is_subscription = strcmp(mine->name, "subscription") == 0;

	if (has_stream(work, "_source"))
		return cell_macro_refuse(work, mine, NULL,
					 "a resolver takes one request, and no stream");
	if (is_subscription && !has_stream(work, "_sink"))
		return cell_macro_refuse(work, mine, NULL,
					 "a subscription must stream its replies to a sink");
	if (!is_subscription && has_stream(work, "_sink"))
		return cell_macro_refuse(work, mine, NULL,
					 "the handler streams; use graphql::subscription");
	return 0;
}

static bool service_has_rpc(struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	const struct macro_type *state =
		request->declaration->n_parameters > 1 ? cell_macro_pointee(work, 1) : NULL;

	return cell_macro_find(request->context, request->n_context, "http", "rpc") ||
	       (state &&
		cell_macro_find(state->attributes, state->n_attributes, "http", "rpc"));
}

/* A field trusts its parent, so clients may have no other way to its handler. */
static int field_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (it->id != mine->id && macro_makes_routes(it->ns))
			return cell_macro_refuse(
				work, mine, NULL,
				"no client may supply a field's parent; put %s::%s on another handler",
				it->ns, it->name);
	}
	if (service_has_rpc(work))
		return cell_macro_refuse(
			work, mine, NULL,
			"no client may supply a field's parent; move http::rpc from the "
			"service to the other handlers");
	return 0;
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

	if (r == 0)
		r = streams_check(work, mine);
	if (r == 0 && strcmp(mine->name, "field") == 0)
		r = field_check(work, mine);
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

/* The door checks the member's type, too. */
static int member_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *)
{
	const struct graphql_member_mark member = {
		.id = strcmp(mine->name, "id") == 0,
		.required = strcmp(mine->name, "required") == 0,
		.nullable = strcmp(mine->name, "nullable") == 0
	};

	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ .number = MARK_GRAPHQL_MEMBER,
						    .type = &graphql_member_mark_type,
						    .value = &member });
}

static int abstract_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			   const void *arguments)
{
	struct graphql_abstract_mark abstract = { 0 };

	if (!cell_macro_has(work, "cell", "oneof"))
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' needs the attribute cell::oneof",
					 cell_macro_declaration(work)->name);
	if (strcmp(mine->name, "interface") == 0) {
		abstract.fields = ((const struct graphql_abstract_mark *)arguments)->fields;
		abstract.n_fields = abstract.fields ? strings_count(abstract.fields) : 0;
		if (!abstract.n_fields || cell_macro_has(work, "graphql", "union"))
			return cell_macro_refuse(work, mine, NULL,
						 "an interface has fields, and is no union");
	}
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ .number = MARK_GRAPHQL_ABSTRACT,
						    .type = &graphql_abstract_mark_type,
						    .value = &abstract });
}

#define INTO(member) CELL_KIT_INTO(struct graphql_resolver, member)

static const struct cell_kit_argument of_field[] = {
	{ "of", CELL_KIT_TEXT, .is_required = true, .min = 1, INTO(of),
	  .doc = "the struct that gets the field: \"user\"" },
	{ "name", CELL_KIT_TEXT, .min = 1, INTO(name),
	  .doc = "of the field (that of the handler, in camel case)" },
	{ "public", CELL_KIT_FLAG, INTO(public_),
	  .doc = "anybody may call it (required without a guard)" },
	{ "unwrap", CELL_KIT_FLAG, INTO(unwrap),
	  .doc = "the value is the reply's only member" },
	{ 0 },
};

static const struct cell_kit_argument of_interface[] = {
	{ "fields", CELL_KIT_TEXTS, .is_required = true,
	  CELL_KIT_INTO(struct graphql_abstract_mark, fields),
	  .doc = "that all alternatives have, as GraphQL names them: [\"id\"]" },
	{ 0 },
};

/* The other macros have all but the first. */
#define OF_ROOT  (of_field + 1)
#define RESOLVER .plan = resolver_expand, .expand = resolver_expand
#define MEMBER                                                                               \
	.places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER), .plan = member_expand,                 \
	.expand = member_expand
#define ABSTRACT                                                                             \
	.places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT), .plan = abstract_expand,               \
	.expand = abstract_expand

static const struct cell_kit_macro macros[] = {
	{ "query", "Makes the handler a field of GraphQL's Query.", OF_ROOT, RESOLVER },
	{ "mutation", "Makes the handler a field of GraphQL's Mutation.", OF_ROOT, RESOLVER },
	{ "subscription", "Makes the handler's stream a field of GraphQL's Subscription.",
	  OF_ROOT, RESOLVER },
	{ "field", "Makes the handler a field of another type of GraphQL.", of_field,
	  RESOLVER },
	{ "id", "Gives a string or an integer the type ID.", MEMBER },
	{ "required", "Makes an argument, or a field of an input, required.", MEMBER },
	{ "nullable", "Lets the type of a result's member, and of its items, allow null.",
	  MEMBER },
	{ "union", "Makes a tagged union a union of GraphQL.", ABSTRACT },
	{ "interface", "Makes a tagged union an interface, which its alternatives implement.",
	  of_interface, ABSTRACT },
	{ 0 },
};

const struct cell_kit graphql_kit = { .ns = "graphql", .macros = macros };
