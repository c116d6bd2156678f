/* The rules for operations, variables, fragments, fields and directives; see validator.h. */
#include "limit.h"
#include "validator.h"

#include <cell/internal/text.h>
#include <errno.h>

static const char *const operation_places[] = {
	[GQL_QUERY] = "QUERY",
	[GQL_MUTATION] = "MUTATION",
	[GQL_SUBSCRIPTION] = "SUBSCRIPTION",
};

static bool *flags_new(struct gql_validator *v, size_t n)
{
	bool *flags = cell_arena_calloc(&v->scratch, n + 1, sizeof *flags);

	if (!flags)
		v->status = -ENOMEM;
	return flags;
}

/* An error hides parts of the document, so some rules apply only without one. */
static bool is_valid_so_far(const struct gql_validator *v)
{
	return !v->status && !v->errors->n;
}

static const struct gql_type *type_resolve(struct gql_validator *v,
					   const struct gql_type_name *name)
{
	const struct gql_type *type;

	if (name->item) {
		const struct gql_type *item = type_resolve(v, name->item);

		type = gql_list_of(v->arena, item);
		if (item && !type)
			v->status = -ENOMEM;
	} else {
		type = gql_type_find(v->schema, name->name);
		if (!type)
			gql_invalid(v, name->location, "The schema has no type \"%s\".",
				    name->name);
	}
	return type && name->is_non_null ? type->non_null : type;
}

/* ---- directives ---- */

static const struct gql_directive_type *directive_find(const struct gql_schema *schema,
						       const char *name)
{
	for (size_t i = 0; i < schema->n_directives; i++)
		if (strcmp(schema->directives[i].name, name) == 0)
			return &schema->directives[i];
	return NULL;
}

/* PLACE is a value of __DirectiveLocation. */
static void check_directives(struct gql_validator *v, struct gql_directive *directives,
			     const char *place)
{
	struct gql_names names = { 0 };

	for (struct gql_directive *d = directives; d; d = d->next) {
		const struct gql_directive_type *type = directive_find(v->schema, d->name);

		if (!type) {
			gql_invalid(v, d->location, "The schema has no directive \"@%s\".",
				    d->name);
			continue;
		}
		if (!strings_have(type->locations, strings_count(type->locations), place)) {
			gql_invalid(v, d->location, "\"@%s\" is not allowed on %s.", d->name,
				    place);
			continue;
		}
		gql_names_add(v, &names, d->name, d->location, d);
		gql_check_inputs(v, &(struct gql_inputs){ .owner = d->name,
							  .noun = "argument",
							  .location = d->location,
							  .definitions = &type->arguments,
							  .values = d->arguments });
	}
	gql_names_sort(&names);
	gql_names_check_unique(v, &names, "directive");
}

/* ---- selections ---- */

static void check_selections(struct gql_validator *v, struct gql_selection *selections,
			     const struct gql_type *parent);

static const struct gql_field *field_find(const struct gql_schema *schema,
					  const struct gql_type *parent, const char *name)
{
	bool is_root = parent == schema->roots[GQL_QUERY];

	if (strcmp(name, schema->typename_field->name) == 0)
		return schema->typename_field;
	if (is_root && strcmp(name, schema->schema_field->name) == 0)
		return schema->schema_field;
	if (is_root && strcmp(name, schema->type_field->name) == 0)
		return schema->type_field;
	return gql_field_find(&parent->fields, name);
}

static void check_field(struct gql_validator *v, struct gql_selection *s,
			const struct gql_type *parent)
{
	const struct gql_type *type;

	s->on = parent;
	s->field = field_find(v->schema, parent, s->name);
	if (!s->field) {
		gql_unknown(v, s->location, parent->name, "field", s->name, &parent->fields);
		return;
	}
	gql_check_inputs(v, &(struct gql_inputs){ .owner = s->name,
						  .noun = "argument",
						  .location = s->location,
						  .definitions = &s->field->arguments,
						  .values = s->arguments });
	check_directives(v, s->directives, "FIELD");
	type = gql_type_named(s->field->type);
	if (gql_type_is_composite(type) && s->selections)
		check_selections(v, s->selections, type);
	else if (gql_type_is_composite(type))
		gql_invalid(v, s->location,
			    "\"%s\" needs a selection of fields, such as { %s }.", s->name,
			    type->fields.n ? type->fields.items[0]->name : "__typename");
	else if (s->selections)
		gql_invalid(v, s->location,
			    "\"%s\" has the type \"%s\", which has no fields.", s->name,
			    type->name);
}

/* Whether some object has both types. */
static bool types_overlap(const struct gql_type *a, const struct gql_type *b)
{
	for (size_t i = 0; i < a->n_possible; i++)
		if (gql_type_includes(b, a->possible[i]))
			return true;
	return gql_type_includes(b, a);
}

static bool check_condition(struct gql_validator *v, struct gql_selection *s,
			    const struct gql_type_name *condition,
			    const struct gql_type *parent)
{
	const struct gql_type *type = type_resolve(v, condition);

	if (!type)
		return false;
	if (!types_overlap(type, parent)) {
		gql_invalid(v, s->location, "A fragment on \"%s\" cannot apply to \"%s\".",
			    type->name, parent->name);
		return false;
	}
	s->on = type;
	return true;
}

static void check_inline_fragment(struct gql_validator *v, struct gql_selection *s,
				  const struct gql_type *parent)
{
	check_directives(v, s->directives, "INLINE_FRAGMENT");
	s->on = parent;
	if (!s->condition || check_condition(v, s, s->condition, parent))
		check_selections(v, s->selections, s->on);
}

static void charge_size(struct gql_validator *v, struct gql_location location, size_t bytes)
{
	v->expanded_bytes += bytes;
	if (v->expanded_bytes > GQL_EXPANDED_MAX_BYTES)
		gql_past_limit(v, location,
			       "With its fragments expanded, the document's size in bytes",
			       GQL_EXPANDED_MAX_BYTES);
}

static void check_spread(struct gql_validator *v, struct gql_selection *s,
			 const struct gql_type *parent)
{
	struct gql_fragment *fragment = gql_names_find(&v->fragments, s->name);

	check_directives(v, s->directives, "FRAGMENT_SPREAD");
	if (!fragment) {
		gql_invalid(v, s->location, "The document has no fragment \"%s\".", s->name);
		return;
	}
	if (v->fragment_is_open[fragment->index]) {
		gql_invalid(v, s->location, "The fragment \"%s\" contains itself.", s->name);
		return;
	}
	if (v->fragment_is_used[fragment->index] && !is_valid_so_far(v))
		return;
	v->fragment_is_used[fragment->index] = true;
	if (!check_condition(v, s, fragment->condition, parent))
		return;
	s->fragment = fragment;
	s->selections = fragment->selections;
	charge_size(v, s->location, fragment->size_bytes);
	check_directives(v, fragment->directives, "FRAGMENT_DEFINITION");
	v->fragment_is_open[fragment->index] = true;
	check_selections(v, s->selections, s->on);
	v->fragment_is_open[fragment->index] = false;
}

static void check_selections(struct gql_validator *v, struct gql_selection *selections,
			     const struct gql_type *parent)
{
	if (++v->nesting > GQL_NESTING_MAX)
		gql_past_limit(v, selections->location, "The depth of fields and fragments",
			       GQL_NESTING_MAX);
	for (struct gql_selection *s = selections; s && !gql_validator_is_done(v);
	     s = s->next) {
		if (s->kind == GQL_FIELD)
			check_field(v, s, parent);
		else if (s->kind == GQL_FRAGMENT_SPREAD)
			check_spread(v, s, parent);
		else
			check_inline_fragment(v, s, parent);
	}
	v->nesting--;
}

/* ---- definitions ---- */

static void check_variable(struct gql_validator *v, struct gql_variable *variable)
{
	const struct gql_type *type = type_resolve(v, variable->type_name);

	check_directives(v, variable->directives, "VARIABLE_DEFINITION");
	if (!type)
		return;
	if (gql_type_is_composite(gql_type_named(type))) {
		gql_invalid(v, variable->type_name->location,
			    "\"$%s\" cannot have the output type \"%s\".", variable->name,
			    gql_type_named(type)->name);
		return;
	}
	variable->type = type;
	if (variable->default_value)
		gql_check_value(v, variable->default_value, type);
}

static void check_variables(struct gql_validator *v, const struct gql_operation *operation)
{
	v->variables = (struct gql_names){ 0 };
	v->variable_is_used = flags_new(v, operation->n_variables);
	for (struct gql_variable *each = operation->variables; each; each = each->next) {
		check_variable(v, each);
		gql_names_add(v, &v->variables, each->name, each->location, each);
	}
	gql_names_sort(&v->variables);
	gql_names_check_unique(v, &v->variables, "variable");
}

static void check_operation(struct gql_validator *v, const struct gql_operation *operation)
{
	const struct gql_type *root = v->schema->roots[operation->kind];

	if (!root) {
		gql_invalid(v, operation->location, "The schema has no %s.",
			    gql_operation_word(operation->kind));
		return;
	}
	charge_size(v, operation->location, operation->size_bytes);
	check_variables(v, operation);
	check_directives(v, operation->directives, operation_places[operation->kind]);
	check_selections(v, operation->selections, root);
	if (!is_valid_so_far(v))
		return;
	for (const struct gql_variable *each = operation->variables; each; each = each->next)
		if (!v->variable_is_used[each->index])
			gql_invalid(v, each->location, "The variable \"$%s\" is not used.",
				    each->name);
	gql_check_merged(v, operation);
}

static void check_operation_names(struct gql_validator *v,
				  const struct gql_document *document)
{
	struct gql_names names = { 0 };

	for (struct gql_operation *o = document->operations; o; o = o->next) {
		if (o->name)
			gql_names_add(v, &names, o->name, o->location, o);
		else if (document->n_operations > 1)
			gql_invalid(v, o->location,
				    "An operation needs a name if there are others.");
	}
	gql_names_sort(&names);
	gql_names_check_unique(v, &names, "operation");
}

static void check_document(struct gql_validator *v, const struct gql_document *document)
{
	v->fragment_is_used = flags_new(v, document->n_fragments);
	v->fragment_is_open = flags_new(v, document->n_fragments);
	for (struct gql_fragment *f = document->fragments; f; f = f->next)
		gql_names_add(v, &v->fragments, f->name, f->location, f);
	gql_names_sort(&v->fragments);
	gql_names_check_unique(v, &v->fragments, "fragment");

	check_operation_names(v, document);
	for (const struct gql_operation *o = document->operations; o; o = o->next)
		if (!gql_validator_is_done(v))
			check_operation(v, o);

	if (!is_valid_so_far(v))
		return;
	for (const struct gql_fragment *f = document->fragments; f; f = f->next)
		if (!v->fragment_is_used[f->index])
			gql_invalid(v, f->location, "The fragment \"%s\" is not used.",
				    f->name);
}

int gql_validate(struct cell_arena *arena, const struct gql_schema *schema,
		 struct gql_document *document, struct gql_errors *errors)
{
	struct gql_validator v = { .schema = schema, .arena = arena, .errors = errors };

	cell_arena_init(&v.scratch, 0);
	check_document(&v, document);
	cell_arena_deinit(&v.scratch);
	if (v.status)
		return v.status;
	return errors->n ? CELL_INVALID_ARGUMENT : 0;
}
