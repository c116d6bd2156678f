#include "message_plan.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_numbers.h>

/* A message that the type reaches. Messages may contain themselves. */
struct node {
	struct cell_personal_plan plan;
	struct personal_field *fields;
	struct node *next;
	struct part descriptor;
	const struct cell_message_schema
		*own; /* of a message of attributes; else see `set` */
	struct part set;
	bool is_personal; /* at any depth */
};

struct planner {
	const struct plan_request *request;
	struct cell_arena *arena;
	struct node *nodes;
	bool has_no_memory;
	struct cell_error *err;
};

/* Without memory it gives "", and the plan fails at its end. */
static const char *text_of(struct planner *it, struct part part)
{
	const char *text =
		cell_arena_strndup(it->arena, (const char *)part.at, part_len(&part));

	it->has_no_memory |= !text;
	return text ?: "";
}

/* ---- finding messages; each of these gives NULL for one that is not described ---- */

static struct node *node_add(struct planner *it, struct node node)
{
	struct node **at = &it->nodes;

	for (; *at; at = &(*at)->next)
		if ((*at)->descriptor.at == node.descriptor.at)
			return *at;
	node.plan.name = text_of(it, descriptor_get(node.descriptor, DESCRIPTOR_NAME));
	*at = arena_copy(it->arena, &node, sizeof node);
	it->has_no_memory |= !*at;
	return *at;
}

static struct node *node_of_set(struct planner *it, struct part set, const char *name)
{
	struct node node = { .set = set };

	if (!descriptor_lookup(set, DESCRIPTOR_FILE_MESSAGE, name + (*name == '.'),
			       &node.descriptor))
		return NULL;
	return node_add(it, node);
}

static struct node *node_of_type(struct planner *it, const struct cell_message_type *type)
{
	struct part described;

	if (!type->schema)
		return NULL;
	described = descriptor_of(type->schema->descriptor, type->schema->descriptor_len);
	if (!type->schema->n_docs)
		return node_of_set(it, described, type->name);
	return node_add(it, (struct node){ .descriptor = described, .own = type->schema });
}

static struct node *node_of_field(struct planner *it, const struct node *outer,
				  struct part field)
{
	const char *name = text_of(it, descriptor_get(field, DESCRIPTOR_FIELD_TYPE_NAME));
	const char *dot = strrchr(name, '.');
	struct node map_entry = { .own = outer->own };

	if (!outer->own)
		return node_of_set(it, outer->set, name);
	for (size_t i = 0; i < outer->own->n_messages; i++)
		if (strcmp(outer->own->messages[i]->name, name + (*name == '.')) == 0)
			return node_of_type(it, outer->own->messages[i]);
	if (!descriptor_named(outer->descriptor, DESCRIPTOR_MESSAGE_NESTED,
			      dot ? dot + 1 : name, &map_entry.descriptor))
		return NULL;
	return node_add(it, map_entry);
}

/* ---- reading marks ---- */

/* The mark NUMBER of NODE's FIELD, or with "" of NODE itself. OPTIONS are those of the same.
 */
static struct part mark_find(const struct planner *it, const struct node *node,
			     const char *field, struct descriptor_marks options,
			     uint32_t number)
{
	const struct cell_linked *const *at = it->request->begin;
	struct part found = descriptor_mark(options, number);

	for (; node->own && !found.field && at != it->request->end; at++) {
		const struct cell_linked_mark *mark = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_MARK && !*mark->service &&
		    strcmp(mark->name, node->plan.name) == 0 &&
		    strcmp(mark->field, field) == 0)
			found = descriptor_get(descriptor_of(mark->option, mark->option_len),
					       number);
	}
	return found;
}

static struct personal_field field_of(struct planner *it, struct part field)
{
	return (struct personal_field){
		.name = text_of(it, descriptor_get(field, DESCRIPTOR_NAME)),
		.number = (uint32_t)descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value,
		.type = (enum field_type)descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value,
	};
}

static int subject_read(struct planner *it, struct node *node)
{
	const struct part mark =
		mark_find(it, node, "",
			  descriptor_marks(node->descriptor, DESCRIPTOR_MESSAGE_OPTIONS),
			  MARK_SUBJECT);
	const char *member, *of;
	struct part id;

	if (!mark.field)
		return 0;
	member = text_of(it, descriptor_get(mark, MARK_SUBJECT_MEMBER));
	of = text_of(it, descriptor_get(mark, MARK_SUBJECT_OF));
	if (!*of ||
	    !descriptor_named(node->descriptor, DESCRIPTOR_MESSAGE_FIELD, member, &id) ||
	    descriptor_get(id, DESCRIPTOR_FIELD_LABEL).value == DESCRIPTOR_REPEATED)
		return cell_fail(it->err, CELL_INVALID_ARGUMENT,
				 "the subject of %s needs `of`, and a single field '%s'",
				 node->plan.name, member);
	node->plan.id = field_of(it, id);
	node->plan.of = of;
	if (strchr(of, '/'))
		return 0;
	if (!it->request->store)
		return PLAN_NEEDS_STORE;
	node->plan.of = cell_arena_printf(it->arena, "%s/%s", it->request->store, of);
	it->has_no_memory |= !node->plan.of;
	return 0;
}

static int field_add(struct planner *it, struct node *node, struct personal_field field)
{
	struct personal_field *slot =
		array_push(it->arena, node->fields, node->plan.n_fields);

	if (!slot)
		return no_memory(it->err, "the marks of %s", node->plan.name);
	*slot = field;
	return 0;
}

static int field_read(struct planner *it, struct node *node, struct part described)
{
	const struct descriptor_marks options =
		descriptor_marks(described, DESCRIPTOR_FIELD_OPTIONS);
	struct personal_field field = field_of(it, described);
	const struct part pii = mark_find(it, node, field.name, options, MARK_PII);
	const struct node *inner;

	if (pii.field) {
		if (field.number == node->plan.id.number)
			return cell_fail(it->err, CELL_INVALID_ARGUMENT,
					 "%s.%s: the subject's id cannot be personal",
					 node->plan.name, field.name);
		field.is_audited = descriptor_get(pii, MARK_PII_AUDITED).value;
		return field_add(it, node, field);
	}
	if (mark_find(it, node, field.name, options, MARK_SEALED).value) {
		field.store = it->request->store;
		return field.store ? field_add(it, node, field) : PLAN_NEEDS_STORE;
	}
	inner = field.type == FIELD_MESSAGE ? node_of_field(it, node, described) : NULL;
	if (!inner)
		return 0;
	field.inner = &inner->plan;
	return field_add(it, node, field);
}

static int node_read(struct planner *it, struct node *node)
{
	int r = subject_read(it, node);

	if (r != 0)
		return r;
	descriptor_walk(field, node->descriptor, DESCRIPTOR_MESSAGE_FIELD) {
		r = field_read(it, node, field);
		if (r != 0)
			return r;
	}
	return 0;
}

/* ---- leaving out the fields that lead to nothing personal ---- */

static bool is_personal(const struct personal_field *field)
{
	return !field->inner ||
	       cell_container_of(field->inner, const struct node, plan)->is_personal;
}

/* Whether one more of NODES is now known as personal. */
static bool personal_spread(struct node *nodes)
{
	bool has_grown = false;

	for (struct node *node = nodes; node; node = node->next)
		for (size_t i = 0; !node->is_personal && i < node->plan.n_fields; i++)
			if (is_personal(&node->fields[i]))
				has_grown = node->is_personal = true;
	return has_grown;
}

static void node_prune(struct node *node)
{
	size_t n = 0;

	for (size_t i = 0; i < node->plan.n_fields; i++)
		if (is_personal(&node->fields[i]))
			node->fields[n++] = node->fields[i];
	node->plan.fields = node->fields;
	node->plan.n_fields = n;
}

static uint32_t digest_of(const struct node *nodes)
{
	uint32_t digest = 0;

	for (const struct node *node = nodes; node; node = node->next)
		for (size_t i = 0; i < node->plan.n_fields; i++) {
			const struct personal_field *field = &node->fields[i];

			digest = fnv32(digest, field->name, strlen(field->name));
			digest = fnv32(digest, field->inner ? "." : ",", 1);
		}
	return digest;
}

uint32_t cell_personal_plan_digest(const struct cell_personal_plan *plan)
{
	return plan ? plan->digest : 0;
}

int personal_plan_make(const struct plan_request *request, struct cell_arena *arena,
		       const struct cell_personal_plan **ret_plan, struct cell_error *err)
{
	struct planner it = { .request = request, .arena = arena, .err = err };

	if (request->type)
		(void)node_of_type(&it, request->type);
	else
		(void)node_of_set(&it, request->set, request->name);
	/* The list grows meanwhile. */
	for (struct node *node = it.nodes; node; node = node->next) {
		const int r = node_read(&it, node);

		if (r != 0)
			return r;
	}
	if (it.has_no_memory)
		return no_memory(err, "the marks of a message");
	while (personal_spread(it.nodes))
		continue;
	for (struct node *node = it.nodes; node; node = node->next)
		node_prune(node);
	*ret_plan = NULL;
	if (!it.nodes || (!it.nodes->is_personal && !it.nodes->plan.id.number))
		return 0;
	it.nodes->plan.digest = digest_of(it.nodes);
	*ret_plan = &it.nodes->plan;
	return 0;
}
