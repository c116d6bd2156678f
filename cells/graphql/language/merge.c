/*
 * The rules and limits for the fields of an operation, as they merge in the response.
 *
 * The specification compares all pairs of fields with one key. All need types of one shape.
 * Those that can meet in one object also need one name and equal arguments. Both rules are
 * transitive within such a set, so it is enough to compare each field with the first.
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
	size_t n_rechecked; /* fields that were visited only for their names */
};

struct level {
	unsigned depth;
	uint64_t factor;       /* of the lists above */
	unsigned n_type_lists; /* above */
	bool skips_shapes;     /* and limits, since another visit has them */
	bool skips_names;      /* and arguments */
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

static bool check_shapes(struct gql_validator *v, const struct gql_selection *a,
			 const struct gql_selection *b)
{
	const struct gql_type *left = a->field->type, *right = b->field->type;

	while (left->of && left->kind == right->kind) {
		left = left->of;
		right = right->of;
	}
	if (left == right || (gql_type_is_composite(left) && gql_type_is_composite(right)))
		return true;
	gql_invalid(v, b->location,
		    "\"%s\" has both the types \"%s\" and \"%s\". Use two aliases.", a->key,
		    gql_type_text(&v->scratch, a->field->type),
		    gql_type_text(&v->scratch, b->field->type));
	return false;
}

static bool check_names(struct gql_validator *v, const struct gql_selection *a,
			const struct gql_selection *b)
{
	if (strcmp(a->name, b->name) != 0) {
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

/* Of the N fields of GROUP, check those that OBJECT may have. NULL stands for all. */
static void check_set(struct merge *m, const struct gql_name *group, size_t n,
		      const struct gql_type *object, struct level level)
{
	const struct gql_selection *first = NULL, *dearest = NULL;
	struct gql_names below = { 0 };

	for (size_t i = 0; i < n; i++) {
		const struct gql_selection *s = group[i].node;

		/* A fragment that is spread twice adds nothing new. */
		if (i && s == group[i - 1].node)
			continue;
		if (object && s->on->kind == GQL_OBJECT && s->on != object)
			continue;
		if (first && !level.skips_names && !check_names(m->v, first, s))
			return;
		if (first && !level.skips_shapes && !check_shapes(m->v, first, s))
			return;
		first = first ?: s;
		if (!dearest || s->field->has_resolver)
			dearest = s;
		collect(m->v, &below, s->selections);
	}
	if (level.skips_shapes)
		m->n_rechecked += n + below.n;
	else if (dearest)
		level = charge(m, dearest, level);
	if (m->n_rechecked > GQL_SELECTIONS_MAX)
		gql_past_limit(m->v, group->location,
			       "The number of selections for all possible types",
			       GQL_SELECTIONS_MAX);
	check_fields(m, &below, level);
}

/* Add the different objects that have the N fields of GROUP to OBJECTS. */
static void objects_collect(struct gql_validator *v, struct gql_names *objects,
			    const struct gql_name *group, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct gql_selection *s = group[i].node;

		if (s->on->kind != GQL_OBJECT || gql_names_find(objects, s->on->name))
			continue;
		gql_names_add(v, objects, s->on->name, s->location, (void *)s->on);
		gql_names_sort(objects);
	}
}

/* The N fields of GROUP have one key. */
static void check_group(struct merge *m, const struct gql_name *group, size_t n,
			struct level level)
{
	struct gql_names objects = { 0 };
	struct level shapes = level, names = level;

	if (n > 1 && !level.skips_names)
		objects_collect(m->v, &objects, group, n);
	if (objects.n < 2) {
		check_set(m, group, n, NULL, level);
		return;
	}
	shapes.skips_names = names.skips_shapes = true;
	if (!level.skips_shapes)
		check_set(m, group, n, NULL, shapes);
	for (size_t i = 0; i < objects.n && !gql_validator_is_done(m->v); i++)
		check_set(m, group, n, objects.items[i].node, names);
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
