#include "subscribe.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <ops.cell.h>

struct subscription *subscriptions_find(const struct subscriptions *all, const char *topic,
					const char *name)
{
	for (size_t i = 0; i < all->n; i++) {
		const struct stream_subscription *it = all->items[i].group.settings;

		if (strcmp(it->topic, topic) == 0 && strcmp(it->group, name) == 0)
			return &all->items[i];
	}
	return NULL;
}

static int method_read(struct subscriptions *all, struct cell_call *call, const char *cell,
		       const struct ops_schema_report *report,
		       const struct schema_method *method)
{
	struct cell_arena *arena = cell_arena(call);
	struct stream_subscription mark;
	struct subscription *added;
	struct fields fields = { 0 };
	char name[GROUP_NAME_MAX + 1];
	int r = schema_mark(&method->options, MARK_SUBSCRIBE, &stream_subscription_type,
			    &mark, arena, cell_error_slot(call));

	if (r <= 0)
		return r;
	if (!*mark.group)
		mark.group = cell_arena_printf(arena, "%s-%s", cell,
					       schema_snake(name, sizeof name, method->name))
				     ?: "";
	if (subscriptions_find(all, mark.topic, mark.group))
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "%s: another method has the group %s; give each its own",
				   method->name, mark.group);
	r = fields_add_message(call, &fields, "", method->in, 0);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "%s", method->name);
	added = array_push(arena, all->items, all->n);
	if (!added)
		return no_memory(cell_error_slot(call), "a group");
	added->method = method;
	added->group =
		(struct topics_group){ .settings = arena_copy(arena, &mark, sizeof mark),
				       .cell = cell,
				       .n_fields = fields.n,
				       .fields = fields.items,
				       .method = method->full_name,
				       .n_schema = report->n_file_descriptor_set,
				       .schema = report->file_descriptor_set };
	if (!added->group.settings)
		return no_memory(cell_error_slot(call), "a group");
	return 0;
}

int subscriptions_read(struct subscriptions *all, struct cell_call *call, const char *cell,
		       const struct ops_schema_report *report)
{
	int r = schema_parse(&all->schema, report->file_descriptor_set,
			     report->n_file_descriptor_set, report->services,
			     report->n_services, cell_error_slot(call));

	for (size_t i = 0; r == 0 && i < all->schema->n_files; i++) {
		const struct schema_file *file = &all->schema->files[i];

		for (size_t k = 0; k < file->n_services; k++) {
			const struct schema_service *service = &file->services[k];

			for (size_t m = 0;
			     r == 0 && service->is_served && m < service->n_methods; m++)
				r = method_read(all, call, cell, report,
						&service->methods[m]);
		}
	}
	return r;
}

void subscriptions_deinit(struct subscriptions *all)
{
	schema_release(all->schema);
}

int subscription_declare(struct stream *self, struct cell_call *call,
			 const struct subscription *it)
{
	struct declaring how = { .by = it->group.cell, .type = it->method->in };
	int r = group_declare(self, call, &it->group, &how);

	/* Instances on other nodes need the messages. Health tells if they miss any. */
	if (r == 0 && it->group.settings->broadcast)
		(void)mode_prefer_raft(self, call, it->group.settings->topic);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "%s", it->method->name);
	return declared_log(&how, 0);
}

int subscription_declare_stored(struct stream *self, struct cell_call *call,
				const struct topics_group *group)
{
	struct subscription it = { .group = *group };
	struct schema *schema;
	int r = schema_parse(&schema, group->schema, group->n_schema, NULL, 0,
			     cell_error_slot(call));

	if (r < 0)
		return r;
	it.method = schema_method(schema, group->method);
	if (it.method)
		r = subscription_declare(self, call, &it);
	else
		r = cell_refuse(call, CELL_DATA_LOSS, "the schema of %s has no method %s",
				group->cell, group->method);
	schema_release(schema);
	return r;
}
