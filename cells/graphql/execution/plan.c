#include "plan.h"

#include "../language/limit.h"

#include <cell/internal/array.h>

struct planner {
	struct cell_arena *arena;
	const struct gql_schema *schema;
	const json_t *variables;
	const struct gql_node **spread_in; /* for each fragment, the last node that used it */
	struct gql_plan *plan;
	size_t n_selections;
};

static bool is_skipped(struct planner *p, struct gql_node *node,
		       const struct gql_selection *selection)
{
	for (const struct gql_directive *d = selection->directives; d; d = d->next) {
		bool condition = d->arguments->boolean;

		if (d->arguments->kind == GQL_VALUE_VARIABLE) {
			const json_t *value =
				json_object_get(p->variables, d->arguments->text);

			p->plan->uses_variables = true;
			condition = json_is_true(value);
			if (json_is_null(value))
				node->has_null_condition = true;
		}
		if (condition == (strcmp(d->name, "skip") == 0))
			return true;
	}
	return false;
}

/* The functions below return false without memory, or if the plan is too large. */

static bool selection_count(struct planner *p)
{
	p->plan->is_too_large = ++p->n_selections > GQL_SELECTIONS_MAX;
	return !p->plan->is_too_large;
}

static bool field_collect(struct planner *p, struct gql_node *node,
			  const struct gql_type *object,
			  const struct gql_selection *selection)
{
	struct gql_node *child = NULL;

	for (size_t i = 0; !child && i < node->n_children; i++)
		if (strcmp(node->children[i].key, selection->key) == 0)
			child = &node->children[i];
	child = child ?: array_push(p->arena, node->children, node->n_children);
	if (!child || !array_push(p->arena, child->selections, child->n_selections))
		return false;
	child->key = selection->key;
	child->field = selection->field;
	if (selection->on != object && selection->field != p->schema->typename_field)
		child->field = gql_field_find(&object->fields, selection->name);
	child->selections[child->n_selections - 1] = selection;
	return true;
}

static bool fields_collect(struct planner *p, struct gql_node *node,
			   const struct gql_type *object,
			   const struct gql_selection *selection)
{
	for (; selection; selection = selection->next) {
		if (!selection_count(p))
			return false;
		if (is_skipped(p, node, selection) ||
		    !gql_type_includes(selection->on, object))
			continue;
		if (selection->kind == GQL_FIELD) {
			if (!field_collect(p, node, object, selection))
				return false;
			continue;
		}
		if (selection->kind == GQL_FRAGMENT_SPREAD) {
			if (p->spread_in[selection->fragment->index] == node)
				continue;
			p->spread_in[selection->fragment->index] = node;
		}
		if (!fields_collect(p, node, object, selection->selections))
			return false;
	}
	return true;
}

/* A member may have another type in this version than in the schema. */
static bool member_fits(const struct gql_member *member, const struct gql_type *type)
{
	if (member->field->is_repeated != (gql_type_nullable(type)->kind == GQL_LIST))
		return false;
	if (gql_member_is_object(member))
		return member->shape->object == gql_type_named(type);
	return !gql_type_is_composite(gql_type_named(type));
}

/* Tie NODE to a member of PARENT, which is NULL for a root. */
static void member_bind(struct gql_node *node, const struct gql_shape *parent)
{
	const struct gql_member *member =
		parent ? gql_member_named(parent, node->field->name) : NULL;

	node->source = GQL_FROM_NOWHERE;
	if (!member || !member_fits(member, node->field->type))
		return;
	node->member = member;
	node->source = GQL_FROM_SCALAR;
	if (member->field->has_presence || member->field->is_repeated)
		node->source = GQL_FROM_MEMBER;
}

static void source_bind(struct planner *p, struct gql_node *node,
			const struct gql_shape *parent)
{
	const struct gql_binding *binding = node->field->binding;

	if (node->field == p->schema->typename_field) {
		node->source = GQL_FROM_TYPENAME;
	} else if (node->owner->is_built_in || node->field == p->schema->schema_field ||
		   node->field == p->schema->type_field) {
		node->source = GQL_FROM_SCHEMA;
	} else if (binding) {
		node->source = GQL_FROM_RESOLVER;
		node->member = &binding->value;
		node->index = p->plan->n_resolvers++;
		node->conversion =
			gql_conversions_find(&binding->conversions, parent, binding->parent);
	} else {
		member_bind(node, parent);
	}
	if (node->member && gql_member_is_object(node->member))
		node->shape = node->member->shape;
}

static bool children_plan(struct planner *p, struct gql_node *node,
			  const struct gql_type *type, size_t n_slots);

static bool node_plan(struct planner *p, struct gql_node *node, size_t n_slots);

static bool variants_plan(struct planner *p, struct gql_node *node, size_t n_slots)
{
	node->n_children = node->shape->n_members;
	node->children =
		cell_arena_calloc(p->arena, node->n_children, sizeof *node->children);
	if (!node->children)
		return false;
	for (size_t i = 0; i < node->n_children; i++) {
		struct gql_node *variant = &node->children[i];

		*variant = (struct gql_node){ .source = GQL_FROM_MEMBER,
					      .key = node->key,
					      .owner = node->owner,
					      .field = node->field,
					      .selections = node->selections,
					      .n_selections = node->n_selections,
					      .member = &node->shape->members[i],
					      .shape = node->shape->members[i].shape };
		if (!node_plan(p, variant, n_slots))
			return false;
		node->has_resolvers_below |= variant->has_resolvers_below;
	}
	return true;
}

/* The messages around NODE take N_SLOTS. */
static bool node_plan(struct planner *p, struct gql_node *node, size_t n_slots)
{
	const struct gql_type *type =
		node->shape ? node->shape->object : gql_type_named(node->field->type);

	if (node->source == GQL_FROM_NOWHERE)
		return true;
	if (node->source == GQL_FROM_RESOLVER && node->field->binding->wrapper)
		n_slots += node->field->binding->wrapper->n_members;
	if (node->shape)
		n_slots += node->shape->n_members;
	if (n_slots > p->plan->n_slots)
		p->plan->n_slots = n_slots;
	if (node->shape && node->shape->abstract)
		return variants_plan(p, node, n_slots);
	for (size_t i = 0; i < node->n_selections; i++)
		if (!fields_collect(p, node, type, node->selections[i]->selections))
			return false;
	return children_plan(p, node, type, n_slots);
}

static bool prefix_make(struct planner *p, struct gql_node *node, bool is_first)
{
	char *prefix;

	node->prefix_len = strlen(node->key) + strlen("{\"\":");
	prefix = cell_arena_alloc(p->arena, node->prefix_len + 1);
	if (!prefix)
		return false;
	node->prefix = prefix;
	prefix = stpcpy(prefix, is_first ? "{\"" : ",\"");
	prefix = stpcpy(prefix, node->key);
	(void)stpcpy(prefix, "\":");
	return true;
}

static bool children_plan(struct planner *p, struct gql_node *node,
			  const struct gql_type *type, size_t n_slots)
{
	const size_t n_resolvers = p->plan->n_resolvers;

	if (node->has_null_condition)
		node->n_children = 0;
	for (size_t i = 0; i < node->n_children; i++) {
		struct gql_node *child = &node->children[i];

		child->owner = type;
		source_bind(p, child, node->shape);
		if (!prefix_make(p, child, i == 0) || !node_plan(p, child, n_slots))
			return false;
	}
	node->has_resolvers_below = p->plan->n_resolvers > n_resolvers;
	return true;
}

const struct gql_plan *gql_plan_make(struct cell_arena *arena,
				     const struct gql_schema *schema,
				     const struct gql_document *document,
				     const struct gql_operation *operation,
				     const json_t *variables)
{
	struct planner p = { .arena = arena, .schema = schema, .variables = variables };
	const struct gql_type *root = schema->roots[operation->kind];

	p.plan = cell_arena_calloc(arena, 1, sizeof *p.plan);
	p.spread_in =
		cell_arena_calloc(arena, document->n_fragments, sizeof(struct gql_node *));
	if (!p.plan || !p.spread_in)
		return NULL;
	if (fields_collect(&p, &p.plan->root, root, operation->selections) &&
	    children_plan(&p, &p.plan->root, root, 0))
		return p.plan;
	return p.plan->is_too_large ? p.plan : NULL;
}
