/*
 * Writes the data of a run. After an error it still visits the rest of the value that becomes
 * null, because the results in it must leave their queues.
 */
#include "writer.h"

#include <cell/cell.h>
#include <errno.h>

/* In these functions, SLOTS are free for the value and for all inside it. */
static bool object_write(struct gql_writer *w, const struct gql_path *path,
			 struct gql_piece object, struct gql_piece *slots);

static bool null_write(struct gql_writer *w, const struct gql_path *path)
{
	if (path->node->field->type->kind == GQL_NON_NULL)
		return gql_writer_refuse(w, path,
					 "this version of the resolver lacks the field");
	gql_write_word(w, "null");
	return true;
}

static bool abstract_write(struct gql_writer *w, const struct gql_path *path,
			   struct gql_piece value, struct gql_piece *slots)
{
	const struct gql_shape *shape = path->node->shape;
	const struct gql_type *type = path->node->field->type;
	struct gql_path inner = *path;

	if (!gql_wire_scan(shape, value, slots))
		return gql_writer_fail(w, path, &gql_broken_reply);
	inner.node = gql_run_variant(path->node, slots);
	if (inner.node) {
		const struct gql_member *member = inner.node->member;

		value = gql_run_message(w->run, member->field, slots[member->slot]);
		return object_write(w, &inner, value, slots + shape->n_members);
	}
	if (value.bits)
		return gql_writer_refuse(w, path,
					 "the value has a type that the schema lacks");
	if (path->is_item)
		type = gql_type_nullable(type)->of;
	if (type->kind == GQL_NON_NULL)
		return gql_writer_refuse(w, path, "the union has no alternative");
	gql_write_word(w, "null");
	return true;
}

static bool value_write(struct gql_writer *w, const struct gql_path *path,
			struct gql_piece value, struct gql_piece *slots)
{
	if (!path->node->shape)
		return gql_leaf_write(w, path, value);
	if (path->node->shape->abstract)
		return abstract_write(w, path, value, slots);
	return object_write(w, path, value, slots);
}

static bool list_write(struct gql_writer *w, const struct gql_path *path,
		       struct gql_piece slot, struct gql_piece *slots)
{
	const struct gql_type *item_type = gql_type_nullable(path->node->field->type)->of;
	struct gql_path inner = { .up = path, .node = path->node, .is_item = true };
	const bool was_bubbling = w->is_bubbling;
	struct gql_items items;
	struct gql_piece item;
	bool is_good = true;

	gql_write_word(w, "[");
	gql_items_init(&items, path->node->member->field, slot);
	for (; gql_writer_has_room(w) && gql_items_next(&items, &item); inner.index++) {
		size_t start;

		if (inner.index)
			gql_write_word(w, ",");
		start = w->data.len;
		if (!value_write(w, &inner, item, slots))
			is_good &= gql_writer_recover(w, item_type, start, was_bubbling);
	}
	if (items.is_broken)
		return gql_writer_fail(w, path, &gql_broken_reply);
	gql_write_word(w, "]");
	return is_good;
}

static bool member_write(struct gql_writer *w, const struct gql_path *path,
			 struct gql_piece slot, struct gql_piece *slots)
{
	const struct schema_field *field = path->node->member->field;

	if (field->is_repeated)
		return list_write(w, path, slot, slots);
	if (!slot.at && field->has_presence)
		return null_write(w, path);
	if (field->message)
		slot = gql_run_message(w->run, field, slot);
	return value_write(w, path, slot, slots);
}

static bool result_write(struct gql_writer *w, const struct gql_path *path,
			 struct gql_piece *slots)
{
	const struct gql_shape *wrapper = path->node->field->binding->wrapper;
	struct gql_queue *queue = &w->run->queues[path->node->index];
	const struct gql_result *result;

	cell_assert(queue->n_written < queue->n_results);
	result = &queue->results[queue->n_written++];
	if (result->failure)
		return gql_writer_fail(w, path, result->failure);
	if (!wrapper)
		return value_write(w, path, result->value, slots);
	if (!gql_wire_scan(wrapper, result->value, slots))
		return gql_writer_fail(w, path, &gql_broken_reply);
	return member_write(w, path, slots[0], slots);
}

/* MEMBERS are the slots of the field's parent. */
static bool field_write(struct gql_writer *w, const struct gql_path *path,
			const struct gql_piece *members, struct gql_piece *slots)
{
	const struct gql_node *node = path->node;

	switch (node->source) {
	case GQL_FROM_SCALAR: return gql_leaf_write(w, path, members[node->member->slot]);
	case GQL_FROM_MEMBER:
		return member_write(w, path, members[node->member->slot], slots);
	case GQL_FROM_RESOLVER: return result_write(w, path, slots);
	case GQL_FROM_TYPENAME:
		return json_out_string(&w->out, node->owner->name, strlen(node->owner->name));
	case GQL_FROM_SCHEMA: return gql_introspect(w, path);
	default: return null_write(w, path);
	}
}

static bool object_write(struct gql_writer *w, const struct gql_path *path,
			 struct gql_piece object, struct gql_piece *slots)
{
	const struct gql_node *node = path->node;
	const struct gql_piece *members = slots;
	const bool was_bubbling = w->is_bubbling;
	struct gql_path inner = { .up = path };
	bool is_good = true;

	if (!node->n_children)
		return gql_empty_write(w, path);
	if (node->shape) {
		if (!gql_wire_scan(node->shape, object, slots))
			return gql_writer_fail(w, path, &gql_broken_reply);
		slots += node->shape->n_members;
	}
	for (const struct gql_node *child = node->children, *end = child + node->n_children;
	     child < end && gql_writer_has_room(w); child++) {
		size_t start;

		inner.node = child;
		gql_write(w, child->prefix, child->prefix_len);
		start = w->data.len;
		if (!field_write(w, &inner, members, slots))
			is_good &= gql_writer_recover(w, child->field->type, start,
						      was_bubbling || !is_good);
	}
	gql_write_word(w, "}");
	return is_good;
}

int gql_run_response(struct gql_run *run, struct cell_bytes *ret_json)
{
	const struct gql_path root = { .node = &run->request->plan->root };
	struct gql_writer w = { .run = run,
				.data.arena = run->arena,
				.errors.arena = run->arena,
				.out.text = &w.data };
	bool has_data;

	gql_write_word(&w, "{\"data\":");
	has_data = object_write(&w, &root, (struct gql_piece){ 0 }, run->slots);
	if (!gql_writer_has_room(&w)) {
		const struct gql_failure failure = { .status = CELL_RESOURCE_EXHAUSTED,
						     .message = run->abort_reason };

		w.errors.len = w.n_errors = 0;
		w.is_bubbling = false;
		has_data = gql_writer_fail(&w, &root, &failure);
	}
	if (!has_data) {
		w.data.len = 0;
		gql_write_word(&w, "{\"data\":null");
	}
	if (w.errors.failed)
		return -ENOMEM;
	if (w.n_errors) {
		gql_write_word(&w, ",\"errors\":[");
		gql_write(&w, w.errors.text, w.errors.len);
		gql_write_word(&w, "]");
	}
	strbuf_add(&w.data, "}", 1);
	if (w.data.failed)
		return -ENOMEM;
	*ret_json =
		(struct cell_bytes){ .at = (const uint8_t *)w.data.text, .len = w.data.len };
	return 0;
}
