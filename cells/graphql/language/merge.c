/*
 * The rules and limits for the fields of an operation, as they merge in the response.
 *
 * The specification compares all pairs of fields with one key. Without abstract types they
 * have one parent type, so all must be equal. It is enough to compare each with the first.
 */
#include "limit.h"
#include "validator.h"

#include <cell/internal/text.h>

/*
 * Introspection's lists are cyclic, and far longer than GQL_LIST_FACTOR assumes. graphql-js
 * has the same limit, so clients keep to it.
 */
#define TYPE_LISTS_MAX 2

struct merge {
	struct gql_validator *v;
	uint64_t cost;
	unsigned n_aliases;
};

struct level {
	unsigned depth;
	uint64_t factor;       /* of the lists above */
	unsigned n_type_lists; /* above */
};

static bool values_are_equal(struct gql_validator *v, const struct gql_value *a,
			     const struct gql_value *b);

/* Their order does not matter. */
static bool named_values_are_equal(struct gql_validator *v, struct gql_value *left,
				   struct gql_value *right)
{
	struct gql_names a = gql_names_of_values(v, left), b = gql_names_of_values(v, right);

	if (a.n != b.n)
		return false;
	for (size_t i = 0; i < a.n; i++)
		if (strcmp(a.items[i].name, b.items[i].name) != 0 ||
		    !values_are_equal(v, a.items[i].node, b.items[i].node))
			return false;
	return true;
}

static bool values_are_equal(struct gql_validator *v, const struct gql_value *a,
			     const struct gql_value *b)
{
	if (a->kind != b->kind)
		return false;
	if (a->kind == GQL_VALUE_OBJECT)
		return named_values_are_equal(v, a->items, b->items);
	if (a->kind != GQL_VALUE_LIST)
		return a->len == b->len && memcmp(a->text, b->text, a->len) == 0;
	for (a = a->items, b = b->items; a && b; a = a->next, b = b->next)
		if (!values_are_equal(v, a, b))
			return false;
	return !a && !b;
}

static bool check_pair(struct gql_validator *v, const struct gql_selection *a,
		       const struct gql_selection *b)
{
	if (a->field != b->field) {
		gql_invalid(v, b->location,
			    "\"%s\" stands for both \"%s\" and \"%s\". Use two aliases.",
			    a->key, a->name, b->name);
		return false;
	}
	if (!named_values_are_equal(v, a->arguments, b->arguments)) {
		gql_invalid(v, b->location,
			    "\"%s\" has other arguments in line %u. Use two aliases.", a->key,
			    a->location.line);
		return false;
	}
	return true;
}

/* Add the fields among SELECTIONS and in their fragments to FIELDS, by their keys. */
static void collect(struct gql_validator *v, struct gql_names *fields,
		    struct gql_selection *selections)
{
	for (struct gql_selection *s = selections; s; s = s->next) {
		if (s->kind == GQL_FIELD)
			gql_names_add(v, fields, s->key, s->location, s);
		else
			collect(v, fields, s->selections);
	}
}

static bool is_type_list(const struct gql_field *field)
{
	static const char *const names[] = { "args",        "enumValues", "fields",
					     "inputFields", "interfaces", "possibleTypes" };

	return starts_with(gql_type_named(field->type)->name, "__") &&
	       strings_have(names, sizeof names / sizeof *names, field->name);
}

/* Count the field S against the limits. Returns the level below it. */
static struct level charge(struct merge *m, const struct gql_selection *s, struct level level)
{
	m->cost += level.factor * (s->field->has_resolver ? GQL_RESOLVER_COST : 1);
	if (++level.depth > GQL_DEPTH_MAX)
		gql_past_limit(m->v, s->location, "The depth of fields", GQL_DEPTH_MAX);
	if (strcmp(s->key, s->name) != 0 && ++m->n_aliases > GQL_ALIASES_MAX)
		gql_past_limit(m->v, s->location, "The number of aliases", GQL_ALIASES_MAX);
	if (m->cost > GQL_COST_MAX)
		gql_past_limit(m->v, s->location, "The operation's cost", GQL_COST_MAX);
	if (is_type_list(s->field) && ++level.n_type_lists > TYPE_LISTS_MAX)
		gql_past_limit(m->v, s->location, "The depth of introspection",
			       TYPE_LISTS_MAX);
	for (const struct gql_type *type = s->field->type; type; type = type->of)
		if (type->kind == GQL_LIST && level.factor <= GQL_COST_MAX)
			level.factor *= GQL_LIST_FACTOR;
	return level;
}

static void check_fields(struct merge *m, struct gql_names *fields, struct level level);

/* The N fields of GROUP have one key. */
static void check_group(struct merge *m, const struct gql_name *group, size_t n,
			struct level level)
{
	const struct gql_selection *first = group[0].node;
	struct gql_names below = { 0 };

	for (size_t i = 0; i < n; i++) {
		const struct gql_selection *s = group[i].node;

		/* A fragment that is spread twice adds nothing new. */
		if (i && s == group[i - 1].node)
			continue;
		if (i && !check_pair(m->v, first, s))
			return;
		collect(m->v, &below, s->selections);
	}
	check_fields(m, &below, charge(m, first, level));
}

static void check_fields(struct merge *m, struct gql_names *fields, struct level level)
{
	size_t start = 0;

	gql_names_sort(fields);
	while (start < fields->n && !gql_validator_is_done(m->v)) {
		const struct gql_name *group = &fields->items[start];
		size_t n = 1;

		while (start + n < fields->n && strcmp(group[n].name, group->name) == 0)
			n++;
		check_group(m, group, n, level);
		start += n;
	}
}

/* A subscription has one stream, whatever its variables are. */
static void check_subscription(struct gql_validator *v,
			       const struct gql_selection *selections, const char *key)
{
	for (const struct gql_selection *s = selections; s; s = s->next) {
		if (gql_validator_is_done(v))
			return;
		if (s->directives)
			gql_invalid(v, s->directives->location,
				    "The root of a subscription cannot have \"@%s\".",
				    s->directives->name);
		if (s->kind != GQL_FIELD)
			check_subscription(v, s->selections, key);
		else if (s->field == v->schema->typename_field)
			gql_invalid(v, s->location,
				    "The root of a subscription cannot have \"%s\".",
				    s->name);
		else if (strcmp(s->key, key) != 0)
			gql_invalid(v, s->location,
				    "A subscription can have only one root field.");
	}
}

void gql_check_merged(struct gql_validator *v, const struct gql_operation *operation)
{
	struct merge m = { .v = v };
	struct gql_names fields = { 0 };

	collect(v, &fields, operation->selections);
	if (operation->kind == GQL_SUBSCRIPTION && fields.n)
		check_subscription(v, operation->selections, fields.items[0].name);
	check_fields(&m, &fields, (struct level){ .factor = 1 });
}
