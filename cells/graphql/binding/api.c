#include "api.h"

#include "abstract.h"
#include "binding.h"
#include "graphql_marks.cell.h"
#include "types.h"

#include <cell/internal/array.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/json/members.h>
#include <cell/internal/memory.h>
#include <ctype.h>

struct gql_api {
	struct gql_schema *schema;
	struct gql_shapes shapes;
	struct gql_types types;
	struct gql_binding *bindings;
	size_t n_bindings;
};

struct gql_api *gql_api_new(struct cell_arena *arena)
{
	struct gql_schema *schema = gql_schema_new(arena);
	const struct gql_api api = { .schema = schema,
				     .shapes.arena = arena,
				     .types.schema = schema };

	return schema ? arena_copy(arena, &api, sizeof api) : NULL;
}

const struct gql_schema *gql_api_schema(const struct gql_api *api)
{
	return api->schema;
}

/* ---- the messages of a resolver ---- */

/* Whether OF names SHAPE, which may be NULL. Case, dots and underscores do not count. */
static bool is_named(const struct gql_shape *shape, const char *of)
{
	if (!shape || !of)
		return false;
	for (const char *name = gql_local_name(shape->message->schema, shape->message->name);;
	     name++, of++) {
		name += strspn(name, "._");
		of += strspn(of, "._");
		if (tolower((unsigned char)*name) != tolower((unsigned char)*of))
			return false;
		if (!*name)
			return true;
	}
}

static int parent_bind(struct gql_binding *b, struct cell_error *err)
{
	size_t n_parents = 0;

	if (is_named(b->request, b->resolver->of)) {
		b->parent = b->request;
		return 0;
	}
	for (size_t i = 0; i < b->request->n_own; i++) {
		const struct gql_member *member = &b->request->members[i];

		if (!is_named(member->shape, b->resolver->of))
			continue;
		b->parent = member->shape;
		b->parent_field = member->field;
		n_parents++;
	}
	if (n_parents != 1 || b->parent_field->oneof)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the request of the field '%s' must be a '%s', or have exactly one member that is one or a list of them",
			b->resolver->name, b->resolver->of);
	return 0;
}

/* The only member of SHAPE, or NULL. */
static const struct gql_member *only_member(const struct gql_shape *shape)
{
	return shape && !shape->abstract && shape->n_own == 1 ? shape->members : NULL;
}

static int value_bind(struct gql_binding *b, struct cell_arena *arena, struct cell_error *err)
{
	const struct schema_message *reply = b->reply->message;
	const struct schema_field whole = { .type = FIELD_MESSAGE, .message = reply };
	const struct gql_member *only;

	b->value = (struct gql_member){ .field = arena_copy(arena, &whole, sizeof whole),
					.schema = reply->schema,
					.shape = reply->special == SCHEMA_ORDINARY ? b->reply
										   : NULL,
					.time_digits = -1 };
	if (!b->value.field)
		return -ENOMEM;
	only = only_member(b->value.shape);
	if (b->parent_field && b->parent_field->is_repeated) {
		if (!only || !only->field->is_repeated || only->field->is_map)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"the field '%s' of the cell '%s' takes a list, so its reply %s must have one member: a list with an item for each '%s'",
				b->resolver->name, b->resolver->cell, reply->short_name,
				b->resolver->of);
		b->batch = only->field;
		b->value = *only;
		only = only_member(only->shape);
	}
	if (b->unwraps && !only && (b->value.shape || !b->batch))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the field '%s' of the cell '%s' has `unwrap`, so %s must have exactly one member",
			b->resolver->name, b->resolver->cell,
			b->value.field->message->short_name);
	if (only && (b->unwraps || only->field->is_repeated ||
		     (b->batch && only->field->has_presence))) {
		b->wrapper = b->value.shape;
		b->value = *only;
	}
	return 0;
}

static int flags_check(const struct gql_shape *request, struct cell_error *err)
{
	for (size_t i = 0; i < request->n_flags; i++) {
		const struct gql_flag *flag = &request->flags[i];

		if (flag->field->type != FIELD_BOOL ||
		    !members_find(request->message, flag->path))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"'%s' must be a bool, and '%s' must be a member of %s",
				flag->field->name, flag->path, request->message->short_name);
	}
	return 0;
}

static int binding_add(struct gql_api *api, struct gql_resolver *resolver,
		       struct cell_error *err)
{
	struct gql_binding *b =
		array_push(api->schema->arena, api->bindings, api->n_bindings);
	struct graphql_resolver mark;
	int r;

	if (!b)
		return -ENOMEM;
	r = schema_mark(&resolver->method->options,
			resolver->of ? MARK_FIELD : MARK_QUERY + resolver->kind,
			&graphql_resolver_type, &mark, api->schema->arena, err);
	if (r < 0)
		return r;
	b->resolver = resolver;
	b->unwraps = mark.unwrap;
	r = gql_shapes_get(&api->shapes, resolver->cell, resolver->method->in, &b->request,
			   err);
	if (r < 0)
		return r;
	r = gql_shapes_get(&api->shapes, resolver->cell, resolver->method->out, &b->reply,
			   err);
	if (r == 0 && resolver->of)
		r = parent_bind(b, err);
	if (r < 0)
		return r;
	return flags_check(b->request, err);
}

int gql_api_add(struct gql_api *api, struct gql_resolver *resolver, struct cell_error *err)
{
	int r = binding_add(api, resolver, err);

	return r == -ENOMEM ? no_memory(err, "the GraphQL schema") : r;
}

/* ---- the field of a resolver ---- */

static int type_bind(struct gql_api *api, struct gql_binding *b)
{
	int r = value_bind(b, api->schema->arena, api->types.err);

	if (r < 0)
		return r;
	if (b->wrapper)
		r = gql_types_whole(&api->types, b->resolver->cell, &b->value, false,
				    &b->type);
	else
		r = gql_types_named(&api->types, b->resolver->cell, &b->value, false,
				    &b->type);
	return r ?: gql_types_fill(&api->types);
}

/* No client may supply a parent, even by the name that it has in another version. */
static bool is_argument(const struct gql_binding *b, const struct gql_member *member)
{
	if (!b->parent)
		return true;
	return b->parent_field && member->field->number != b->parent_field->number &&
	       !is_named(member->shape, b->resolver->of);
}

/* FIELD is NULL if a preferred version answers it. The types are checked all the same. */
static int arguments_add(struct gql_api *api, const struct gql_binding *b,
			 struct gql_field *field)
{
	for (size_t i = 0; i < b->request->n_members; i++) {
		const struct gql_member *member = &b->request->members[i];
		const struct gql_type *type;
		struct gql_field *argument;
		int r;

		if (!is_argument(b, member))
			continue;
		r = gql_types_whole(&api->types, b->resolver->cell, member, true, &type);
		if (r < 0)
			return r;
		if (!field)
			continue;
		argument = gql_argument_add(api->schema, field, member->name, type);
		if (!argument)
			return -ENOMEM;
		gql_field_describe(argument, member->field->comment, &member->field->options,
				   GQL_FIELD_DEPRECATED);
	}
	return gql_types_fill(&api->types);
}

/* Only another version of its own cell may have a field with the name of RESOLVER. */
static int rival_check(const struct gql_resolver *resolver, const struct gql_type *type,
		       const char *cell, const struct schema_message *message,
		       struct cell_error *err)
{
	if (strcmp(cell, resolver->cell) != 0)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the cells '%s' and '%s' both have the GraphQL field %s.%s; rename one",
			cell, resolver->cell, type->name, resolver->name);
	if (message->schema == resolver->method->in->schema)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the cell '%s' has the GraphQL field %s.%s twice; rename one", cell,
			type->name, resolver->name);
	return 0;
}

/* A resolver replaces another version's member, so that its guard holds. */
static int field_bind(struct gql_api *api, const struct gql_binding *b, struct gql_type *type,
		      struct cell_error *err)
{
	const struct gql_resolver *resolver = b->resolver;
	struct gql_field *field =
		gql_field_find(&type->fields, resolver->name)
			?: gql_field_add(api->schema, type, resolver->name, b->type);

	if (!field)
		return -ENOMEM;
	if (field->binding == b)
		return 0;
	if (field->binding) {
		const struct gql_shape *rival = field->binding->request;

		return rival_check(resolver, type, rival->cell, rival->message, err)
			       ?: arguments_add(api, b, NULL);
	}
	/* Any call may fail, and the other fields should still be answered. */
	field->type = gql_type_nullable(b->type);
	field->binding = b;
	field->has_resolver = true;
	gql_field_describe(field, resolver->method->comment, &resolver->method->options,
			   GQL_METHOD_DEPRECATED);
	return arguments_add(api, b, field);
}

static int parents_bind(struct gql_api *api, struct gql_binding *b, struct cell_error *err)
{
	b->resolver->is_orphan = true;
	for (size_t i = 0; i < api->shapes.n; i++) {
		const struct gql_shape *shape = api->shapes.items[i];
		int r = 0;

		if (!shape->object || !is_named(shape, b->resolver->of))
			continue;
		if (shape->abstract)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"the field '%s' cannot be of the union or interface %s; give each of its types a resolver",
				b->resolver->name, shape->object->name);
		b->resolver->is_orphan = false;
		if (gql_member_own(shape, b->resolver->name))
			r = rival_check(b->resolver, shape->object, shape->cell,
					shape->message, err);
		if (r < 0)
			return r;
		r = gql_conversions_add(&b->conversions, api->schema->arena, shape, b->parent,
					err)
			    ?: field_bind(api, b, shape->object, err);
		if (r < 0)
			return r;
	}
	return 0;
}

/* NULL without memory. */
static struct gql_type *root_get(struct gql_schema *schema, enum gql_operation_kind kind)
{
	const char *name = gql_root_names[kind];
	struct gql_type *root =
		gql_type_find(schema, name) ?: gql_type_add(schema, GQL_OBJECT, name);

	schema->roots[kind] = root;
	return root;
}

static int resolver_bind(struct gql_api *api, struct gql_binding *b, struct cell_error *err)
{
	struct gql_type *root;

	if (b->parent)
		return parents_bind(api, b, err);
	root = root_get(api->schema, b->resolver->kind);
	return root ? field_bind(api, b, root, err) : -ENOMEM;
}

static void version_link(const struct gql_api *api, struct gql_binding *b)
{
	const struct gql_resolver *own = b->resolver;

	for (const struct gql_binding *it = b + 1;
	     !b->next_version && it < api->bindings + api->n_bindings; it++)
		if (it->resolver->kind == own->kind && !it->parent == !b->parent &&
		    strcmp(it->resolver->cell, own->cell) == 0 &&
		    strcmp(it->resolver->method->full_name, own->method->full_name) == 0)
			b->next_version = it;
}

int gql_api_finish(struct gql_api *api, struct cell_error *err)
{
	struct gql_schema *schema = api->schema;
	int r = gql_shapes_merge(&api->shapes);

	api->types.err = err;
	for (size_t i = 0; i < api->n_bindings; i++)
		version_link(api, &api->bindings[i]);
	for (size_t i = 0; r == 0 && i < api->n_bindings; i++)
		r = type_bind(api, &api->bindings[i]);
	for (size_t i = 0; r == 0 && i < api->n_bindings; i++)
		r = resolver_bind(api, &api->bindings[i], err);
	for (size_t i = 0; r == 0 && i < api->shapes.n; i++)
		if (api->shapes.items[i]->abstract && api->shapes.items[i]->object)
			r = gql_interface_fill(&api->types, api->shapes.items[i],
					       api->bindings, api->n_bindings);
	if (r == -ENOMEM)
		return no_memory(err, "the GraphQL schema");
	if (r < 0)
		return r;
	if (!schema->roots[GQL_QUERY])
		(void)gql_field_add(schema, root_get(schema, GQL_QUERY), "_empty",
				    schema->boolean);
	return gql_schema_finish(schema, err);
}
